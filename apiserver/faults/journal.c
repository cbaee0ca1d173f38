/* The process ID makes a fault's ID unique among the apiservers of one run. Each record is one
 * write() to a file that is open for appending, so their records do not mix.
 * Whether a failed write is repeated is known only here, where all requests pass. */
#include "apiserver/faults/journal.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/testing/fault_selectors.h"

static int file = -1;
static int64_t fault_count;
static struct strmap clients;
static struct strmap failed_writes; /* the IDs of their faults, by write_key() */
static bool is_match_noted[RULE_FILE_RULES_MAX + 1];

bool journal_open(const char *path, struct error **err)
{
    file = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (file < 0)
        error_set_errno(err, errno, "open %s", path);
    return file >= 0;
}

static void append(cJSON *record_taken)
{
    cleanup_json cJSON *record = record_taken;
    cleanup_buf struct buf line = {0};
    json_print(record, &line);
    buf_addc(&line, '\n');
    if (write(file, line.data, line.len) != (ssize_t)line.len)
        log_error("Cannot write the journal of faults", "err", strerror(errno));
}

/* A client may repeat a create or an update as a patch, but a deletion is another matter. */
static char *write_key(const struct fault_subject *subject)
{
    return mem_printf("%s %s %s.%s/%s %s/%s %d", subject->program, subject->user, subject->resource,
                      subject->group, subject->subresource, subject->ns, subject->name,
                      text_after(subject->verb, "delete") != NULL);
}

static void note_client(const struct fault_subject *subject)
{
    cleanup_free char *key = mem_printf("%s %s", subject->program, subject->user);
    if (fault_is_from_component(subject) || !strmap_add(&clients, key))
        return;
    cJSON *record = cJSON_CreateObject();
    json_set_str(record, "client", subject->program);
    json_set_str(record, "user", subject->user);
    append(record);
}

static void note_write(const struct fault_subject *subject)
{
    cleanup_free char *key = write_key(subject);
    cleanup_free char *id = strmap_remove(&failed_writes, key);
    if (!id)
        return;
    cJSON *record = cJSON_CreateObject();
    json_set_str(record, "repeated", id);
    json_set_int(record, "at", subject->now_ms);
    append(record);
}

void journal_note_request(const struct fault_rules *rules, const struct fault_subject *subject)
{
    if (file < 0)
        return;
    note_client(subject);
    if (fault_is_write(subject))
        note_write(subject);
    for (size_t i = 1; i < rules->count; i++) {
        if (!rules->items[i].has_matched || is_match_noted[i])
            continue;
        is_match_noted[i] = true;
        cJSON *record = cJSON_CreateObject();
        json_set_int(record, "matched", (int64_t)i);
        append(record);
    }
}

/* Makes a pattern that matches the text. What a list or a pattern would read otherwise becomes a
 * wildcard. */
static void set_selector(cJSON *rule, const char *selector, const char *text)
{
    enum { LENGTH_MAX = 253 };
    cleanup_free char *pattern =
        mem_printf("%.*s%s", LENGTH_MAX, text, strlen(text) > LENGTH_MAX ? "*" : "");
    for (char *c = pattern; *c; c++)
        *c = *c <= ' ' || *c > '~' || strchr(",[\\", *c) ? '*' : *c;
    json_set_str(rule, selector, *pattern ? pattern : NULL);
}

static cJSON *rule_that_repeats(const struct fault *fault, const struct fault_subject *subject)
{
    cJSON *rule = cJSON_CreateObject();
    cleanup_free char *resource =
        mem_printf("%s%s%s%s%s", subject->resource, *subject->group ? "." : "", subject->group,
                   *subject->subresource ? "/" : "", subject->subresource);
    cleanup_free char *delay = mem_printf("%" PRId64 "ms", fault->delay_ms);
    if (fault->kind == FAULT_429 || fault->kind == FAULT_500)
        json_set_int(rule, "fault", fault->kind == FAULT_429 ? 429 : 500);
    else
        json_set_str(rule, "fault", fault_names[fault->kind]);
    set_selector(rule, "clients", *subject->program ? subject->program : subject->user);
    set_selector(rule, "verbs", *subject->event ? "" : subject->verb);
    set_selector(rule, "events", subject->event);
    set_selector(rule, "resources", resource);
    set_selector(rule, "namespaces", subject->ns);
    set_selector(rule, "names", subject->name);
    json_set_nonzero(rule, "nth", fault->count);
    json_set_str(rule, "delay", fault_has_delay(fault->kind) ? delay : NULL);
    return rule;
}

void journal_note_fault(const struct fault *fault, const struct fault_subject *subject,
                        const char *line)
{
    if (file < 0)
        return;
    bool fails_write =
        fault_is_write(subject) && fault->kind != FAULT_SLOW && fault->kind != FAULT_LOST_REPLY;
    cleanup_free char *id = mem_printf("%d-%" PRId64, (int)getpid(), ++fault_count);
    cJSON *record = cJSON_CreateObject();
    json_set_str(record, "id", id);
    json_set_int(record, "rule", (int64_t)fault->rule);
    json_set_str(record, "line", line);
    json_set(record, "repeat", rule_that_repeats(fault, subject));
    json_set_int(record, "at", subject->now_ms);
    if (fault->change_count) {
        set_selector(record, "changes", subject->changes->child->valuestring);
        json_set_int(record, "nth", fault->change_count);
    }
    json_set_bool(record, "write", fails_write);
    append(record);
    if (fails_write) {
        cleanup_free char *key = write_key(subject);
        free(strmap_put(&failed_writes, key, mem_strdup(id)));
    }
}
