#include "common/json/json_trimmed.h"
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"

enum { RULES_MAX = 512 }; /* only the printer columns of CRDs can reach it; more are not checked */

bool json_checks_trimmed;
static void (*reporter)(const char *line);
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct strmap marks, reported;
/* By mark: "+" and the names that are kept, or "-" and those that are dropped. */
static const char *rules[RULES_MAX];

void json_check_trimmed(void (*report)(const char *line))
{
    json_checks_trimmed = true;
    reporter = report ? report : reporter;
}

int json_trimmed_mark(bool are_kept, const char *names)
{
    if (!json_checks_trimmed)
        return 0;
    cleanup_free char *rule = mem_printf("%c%s", are_kept ? '+' : '-', names);
    pthread_mutex_lock(&lock);
    struct strmap_entry *entry = strmap_at(&marks, rule);
    if (!entry->number && marks.count < RULES_MAX) {
        entry->number = (int64_t)marks.count;
        rules[marks.count] = entry->key;
    }
    int mark = (int)entry->number << JSON_MARK_SHIFT;
    pthread_mutex_unlock(&lock);
    return mark;
}

void json_mark_trimmed(cJSON *node, bool are_kept, const char *names)
{
    if (node && json_checks_trimmed)
        node->type =
            (node->type & ((1 << JSON_MARK_SHIFT) - 1)) | json_trimmed_mark(are_kept, names);
}

void json_check_name(const cJSON *marked, const char *name, size_t length)
{
    const char *rule = rules[marked->type >> JSON_MARK_SHIFT];
    char wanted[256];
    length = length < sizeof wanted ? length : sizeof wanted - 1;
    *(char *)mempcpy(wanted, name, length) = '\0';
    if (one_of(wanted, rule + 1) == (*rule == '+'))
        return;
    cleanup_free char *line =
        mem_printf("%s read a field that is not cached: \"%s\" of \"%s\", which %s %s\n",
                   program_invocation_short_name, wanted, marked->string ? marked->string : "",
                   *rule == '+' ? "keeps only" : "drops", rule + 1);
    pthread_mutex_lock(&lock);
    bool is_new = strmap_add(&reported, line);
    pthread_mutex_unlock(&lock);
    if (is_new)
        (void)fputs(line, stderr);
    if (is_new && reporter)
        reporter(line);
}
