#include "common/testing/fault_selectors.h"
#include <fnmatch.h>
#include <strings.h>
#include "common/api/controller_accounts.h"
#include "common/base/mem.h"
#include "common/base/text.h"

typedef bool matcher(const char *pattern, const struct fault_subject *subject);

static bool has_match(const struct fault_rule *rule, const char *selector, matcher *matches,
                      const struct fault_subject *subject)
{
    const cJSON *patterns = json_get(rule->fields, selector), *pattern;
    cJSON_ArrayForEach (pattern, patterns)
        if (matches(pattern->valuestring, subject))
            return true;
    return !patterns;
}

bool fault_names_client(const char *pattern, const struct fault_subject *subject)
{
    return fnmatch(pattern, subject->program, FNM_CASEFOLD) == 0 ||
           fnmatch(pattern, subject->user, FNM_CASEFOLD) == 0;
}

static bool matches_verb(const char *pattern, const struct fault_subject *subject)
{
    return fnmatch(pattern, subject->verb, 0) == 0;
}

static bool matches_event(const char *pattern, const struct fault_subject *subject)
{
    return fnmatch(pattern, subject->event, 0) == 0;
}

static bool matches_namespace(const char *pattern, const struct fault_subject *subject)
{
    return fnmatch(pattern, subject->ns, 0) == 0;
}

static bool matches_name(const char *pattern, const struct fault_subject *subject)
{
    if (!strchr(pattern, '/'))
        return fnmatch(pattern, subject->name, 0) == 0;
    cleanup_free char *key = mem_printf("%s/%s", subject->ns, subject->name);
    return fnmatch(pattern, key, 0) == 0;
}

static bool matches_change(const char *pattern, const struct fault_subject *subject)
{
    const cJSON *change;
    cJSON_ArrayForEach (change, subject->changes)
        if (fnmatch(pattern, change->valuestring, 0) == 0)
            return true;
    return false;
}

/* Returns what follows the word and the separator, or else the whole text. */
static const char *skip_word(const char *text, const char *word, char separator)
{
    const char *rest = word && *word ? text_after(text, word) : NULL;
    return rest && *rest == separator ? rest + 1 : text;
}

/* NAME[[.VERSION].GROUP][/SUBRESOURCE], where NAME is any that kubectl accepts. A wildcard does not
 * apply to these names, or "d*" would select what is called "ds". */
static bool spells_resource(const char *pattern, const struct fault_subject *subject)
{
    cleanup_free char *copy = mem_strdup(pattern);
    char *subresource = copy, *group = strsep(&subresource, "/");
    const char *name = strsep(&group, ".");
    if (subresource ? !*subject->subresource || fnmatch(subresource, subject->subresource, 0) != 0
                    : *subject->subresource)
        return false;
    if (group && !same_text(skip_word(group, subject->version, '.'), subject->group))
        return false;
    for (const char *const *alias = subject->short_names; alias && *alias; alias++)
        if (strcasecmp(name, *alias) == 0)
            return true;
    return strcasecmp(name, subject->resource) == 0 ||
           (subject->kind && strcasecmp(name, subject->kind) == 0) ||
           (subject->singular && strcasecmp(name, subject->singular) == 0);
}

static bool matches_resource(const char *pattern, const struct fault_subject *subject)
{
    pattern = skip_word(pattern, *subject->group ? subject->group : "core", '/');
    pattern = skip_word(pattern, subject->version, '/');
    const char *slash = *subject->subresource ? "/" : "";
    cleanup_free char *plain = mem_printf("%s%s%s", subject->resource, slash, subject->subresource);
    cleanup_free char *qualified =
        mem_printf("%s.%s%s%s", subject->resource, subject->group, slash, subject->subresource);
    return fnmatch(pattern, plain, 0) == 0 || fnmatch(pattern, qualified, 0) == 0 ||
           spells_resource(pattern, subject);
}

bool fault_is_from_component(const struct fault_subject *subject)
{
    return same_text(subject->user, FAULT_COMPONENT_USER) || user_is_controller(subject->user);
}

bool fault_selects_client(const struct fault_rule *rule, const struct fault_subject *subject,
                          bool in_mix)
{
    if (json_get(rule->fields, "clients"))
        return has_match(rule, "clients", fault_names_client, subject);
    return in_mix || !(rule->kind || rule->mix) || !fault_is_from_component(subject);
}

bool fault_selects_request(const struct fault_rule *rule, const struct fault_subject *subject)
{
    return has_match(rule, "verbs", matches_verb, subject) &&
           has_match(rule, "namespaces", matches_namespace, subject) &&
           has_match(rule, "names", matches_name, subject) &&
           has_match(rule, "events", matches_event, subject) &&
           has_match(rule, "resources", matches_resource, subject) &&
           has_match(rule, "changes", matches_change, subject) &&
           json_bool(rule->fields, "owned", subject->is_owned) == subject->is_owned;
}
