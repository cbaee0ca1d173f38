/* Which API requests of a test get which faults. docs/faults.md describes the rules. */
#pragma once
#include "common/base/strmap.h"
#include "common/json/json.h"

/* Users of `skiff test`. The first never gets a fault. The second is that of Skiff's components. */
#define FAULT_SPARED_USER    "spared"
#define FAULT_COMPONENT_USER "system:skiff-test"

enum { FAULT_RULES_BYTES_MAX = 64 << 10 };

enum fault_kind {
    FAULT_NONE,
    FAULT_CONFLICT,
    FAULT_429,
    FAULT_500,
    FAULT_LOST_REPLY,
    FAULT_SLOW,
    FAULT_RESTART,
    FAULT_WATCH_END,
    FAULT_WATCH_EXPIRE,
    FAULT_WATCH_LAG,
    FAULT_KINDS,
};
extern const char *const fault_names[FAULT_KINDS];

static inline bool fault_has_delay(enum fault_kind kind)
{
    return kind >= FAULT_SLOW && kind != FAULT_WATCH_END;
}

struct fault_rule {
    enum fault_kind kind;
    struct fault_rules *mix; /* in place of a kind; or NULL */
    const cJSON *fields;     /* as written; each selector is an array of patterns */
    double rate;
    int64_t nth;          /* 0 if not given */
    int64_t delay_ms;     /* -1 if not given */
    struct strmap counts; /* of the subjects that it has matched */
};

struct fault_rules {
    cJSON *document;
    struct fault_rule *items;
    size_t count;
};

/* --- fault_rules.c --- */
/* The text of a setting, which is the name of a mix or of a file. The caller frees it. */
char *fault_rules_read(const char *setting, struct error **err);
/* `spared` is a comma-separated list of clients, or NULL. */
struct fault_rules *fault_rules_parse(const char *text, const char *spared, struct error **err);
void fault_rules_free(struct fault_rules *rules);

/* --- fault_choice.c --- */
/* A request, or an event of a watch. What does not apply is "". */
struct fault_subject {
    const char *program, *user; /* the program is the first word of the User-Agent */
    const char *verb, *group, *resource, *subresource, *ns, *name;
    const char *event;     /* ADDED, MODIFIED or DELETED */
    const char *selection; /* tells a client's watches of one resource apart */
    bool is_owned;         /* the object has an owner reference */
    bool can_conflict;     /* the request names a resourceVersion */
};

struct fault {
    enum fault_kind kind;
    int64_t delay_ms;
    int64_t count; /* how often its rule has matched that subject */
};

/* The result depends only on the seed, the rules, and the client's earlier requests for this
 * object. Not thread-safe. */
struct fault fault_choose(struct fault_rules *rules, uint64_t seed,
                          const struct fault_subject *subject);
/* Whether a restart keeps this request from being served. */
bool fault_restart_affects(const struct fault_rules *rules, const struct fault_subject *subject);
