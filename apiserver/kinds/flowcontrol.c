/* FlowSchemas and PriorityLevelConfigurations as objects: columns, defaults and validation.
 * Precedence 1 and the type Exempt are reserved for the objects named "exempt". API Priority and
 * Fairness itself, which classifies and queues requests by them, is in flowcontrol/. */
#include <math.h>
#include <string.h>
#include "apiserver/kinds/kind.h"
#include "common/api/conditions.h"

/* --- checks that the schema names --- */

void check_flow_subject(const cJSON *s, const struct field_path *p, struct field_errors *e)
{
    static const struct {
        const char *kind, *member;
    } kinds[] = {{"User", "user"}, {"Group", "group"}, {"ServiceAccount", "serviceAccount"}};
    const char *kind = text_of(s, "kind");
    for (size_t i = 0; i < ARRAY_LEN(kinds) && one_of(kind, "Group,ServiceAccount,User"); i++) {
        const char *member = kinds[i].member;
        cleanup_free char *why =
            mem_printf("%s is required when subject kind is '%s'", member, kind);
        bool own = !strcmp(kind, kinds[i].kind), given = json_get(s, member) != NULL;
        if (own && !given)
            field_required(e, PATH_CHILD(p, member), why);
        else if (!own && given)
            field_forbidden(e, PATH_CHILD(p, member),
                            "%s is forbidden when subject kind is not '%s'", member, kinds[i].kind);
    }
}

static void check_verbs(const cJSON *rule, const struct field_path *p, struct field_errors *e)
{
    static const char verbs[] = "create,delete,deletecollection,get,list,patch,proxy,update,watch";
    const cJSON *list = json_get(rule, "verbs");
    check_wildcard(rule, "verbs", "verbs", p, e);
    if (json_has_str(list, "*"))
        return;
    EACH (v, list) {
        if (!one_of(v->valuestring, verbs)) {
            field_not_supported_value(e, PATH_CHILD(p, "verbs"), list, verbs);
            return;
        }
    }
}

void check_path_rule(const cJSON *rule, const struct field_path *p, struct field_errors *e)
{
    const cJSON *list = json_get(rule, "nonResourceURLs");
    const struct field_path at = {p, "nonResourceURLs", NULL, 0};
    check_verbs(rule, p, e);
    check_wildcard(rule, "nonResourceURLs", "non-resource URLs", p, e);
    int i = 0;
    if (json_has_str(list, "*"))
        return;
    EACH (v, list) {
        const char *s = v->valuestring, *star = strchr(s, '*');
        const char *why = !*s               ? "must not be empty"
                          : *s != '/'       ? "must start with slash"
                          : strchr(s, ' ')  ? "must not contain white-space"
                          : strstr(s, "//") ? "must not contain double slash"
                          : star && (star[1] || (star > s && star[-1] != '/'))
                              ? "wildcard can only do suffix matching"
                              : NULL;
        if (why)
            field_invalid_str(e, PATH_INDEX(&at, i), s, "%s", why);
        i++;
    }
}

void check_resource_rule(const cJSON *rule, const struct field_path *p, struct field_errors *e)
{
    const cJSON *namespaces = json_get(rule, "namespaces");
    const struct field_path at = {p, "namespaces", NULL, 0};
    check_verbs(rule, p, e);
    check_wildcard(rule, "apiGroups", "api groups", p, e);
    check_wildcard(rule, "resources", "resources", p, e);
    check_wildcard(rule, "namespaces", "namespaces", p, e);
    if (!cJSON_GetArraySize(namespaces) && !json_bool(rule, "clusterScope", false))
        field_required(
            e, &at,
            "resource rules that are not cluster scoped must supply at least one namespace");
    int i = 0;
    if (json_has_str(namespaces, "*"))
        return;
    EACH (v, namespaces) {
        const char *why = name_dns_label(v->valuestring);
        if (why)
            field_invalid_str(e, PATH_INDEX(&at, i), v->valuestring,
                              "each member of this list must be '*' or a DNS-1123 label; %s", why);
        i++;
    }
}

void check_flow_rules(const cJSON *rules, const struct field_path *p, struct field_errors *e)
{
    if (!cJSON_GetArraySize(json_get(rules, "resourceRules")) &&
        !cJSON_GetArraySize(json_get(rules, "nonResourceRules")))
        field_required(e, p,
                       "at least one of resourceRules and nonResourceRules has to be non-empty");
}

enum { PRECEDENCE_MAX = 10000, QUEUES_MAX = 10000000, HASH_BITS = 60 };

void check_queuing(const cJSON *q, const struct field_path *p, struct field_errors *e)
{
    static const char *const numbers[] = {"queueLengthLimit", "queues", "handSize"};
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        if (json_int(q, numbers[i], 0) <= 0)
            field_invalid_int(e, PATH_CHILD(p, numbers[i]), json_int(q, numbers[i], 0),
                              "must be positive");
    int64_t queues = json_int(q, "queues", 0), hand = json_int(q, "handSize", 0);
    if (queues > QUEUES_MAX)
        field_invalid_int(e, PATH_CHILD(p, "queues"), queues, "must not be greater than 10000000");
    if (hand > 0 && hand > queues)
        field_invalid_int(e, PATH_CHILD(p, "handSize"), hand,
                          "should not be greater than queues (%lld)", (long long)queues);
    else if (hand > 0 && ceil(log2((double)queues) * (double)hand) > HASH_BITS)
        field_invalid_int(e, PATH_CHILD(p, "handSize"), hand,
                          "required entropy bits of deckSize %lld and handSize %lld should not be "
                          "greater than %d",
                          (long long)queues, (long long)hand, HASH_BITS);
}

void check_limit_response(const cJSON *answer, const struct field_path *p, struct field_errors *e)
{
    const char *type = text_of(answer, "type");
    const struct field_path *at = PATH_CHILD(p, "queuing");
    bool queues = json_get(answer, "queuing");
    if (queues && !strcmp(type, "Reject"))
        field_forbidden(e, at, "must be nil if limited.limitResponse.type is not Limited");
    else if (!queues && !strcmp(type, "Queue"))
        field_required(e, at, "must not be empty if limited.limitResponse.type is Limited");
}

/* --- FlowSchema --- */

static const struct resource_column columns_flowschema[] = {
    COL_NAME,
    COL("PriorityLevel", "Level that its requests belong to."),
    COLI("MatchingPrecedence", "The lowest number is tried first."),
    COL("DistinguisherMethod", "How flows are told apart."),
    COL_AGE,
    COL("MissingPL", "Whether its level is missing."),
    COL_END,
};

static void row_flowschema(const cJSON *o, cJSON *cells)
{
    const cJSON *dangling = condition_of(o, "Dangling");
    cell_name(cells, o);
    cell_path(cells, o, "spec.priorityLevelConfiguration.name", "<none>");
    cell_int(cells, json_int(o, "spec.matchingPrecedence", 0));
    cell_path(cells, o, "spec.distinguisherMethod.type", "<none>");
    cell_created(cells, o);
    cell_str(cells, dangling ? json_str_or(dangling, "status", "?") : "?");
}

static void default_flowschema(cJSON *o)
{
    default_int(default_object(o, "spec"), "matchingPrecedence", 1000);
}

static void validate_flowschema(const cJSON *object, const cJSON *old,
                                const struct subresource *sub, struct field_errors *e)
{
    (void)old, (void)sub;
    int64_t precedence = json_int(json_get(object, "spec"), "matchingPrecedence", 0);
    const char *why =
        precedence <= 0               ? "must be a positive value"
        : precedence > PRECEDENCE_MAX ? "must not be greater than 10000"
        : precedence == 1 && strcmp(json_str_or(object, "metadata.name", ""), "exempt") != 0
            ? "only the schema named 'exempt' may have matchingPrecedence 1"
            : NULL;
    if (why)
        field_invalid_int(e, PATH_CHILD(SPEC, "matchingPrecedence"), precedence, "%s", why);
}

static struct resource resource_flowschemas = {
    .group = "flowcontrol.apiserver.k8s.io",
    .version = "v1",
    .kind = "FlowSchema",
    .plural = "flowschemas",
    .singular = "flowschema",
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "flowschemas",
    .columns = columns_flowschema,
    .row = row_flowschema,
    .generation = true,
    .has_status = true,
    .prepare = workload_prepare,
    .set_defaults = default_flowschema,
    .validate = validate_flowschema,
    .status_keeps = "metadata",
};

/* --- PriorityLevelConfiguration --- */

static const struct resource_column columns_prioritylevelconfiguration[] = {
    COL_NAME,
    COL("Type", "Whether the level has a limit."),
    COL("NominalConcurrencyShares", "Share of the server's concurrency."),
    COL("Queues", "Number of queues."),
    COL("HandSize", "Queues that a flow is dealt."),
    COL("QueueLengthLimit", "Longest queue."),
    COL_AGE,
    COL_END,
};

static void row_prioritylevelconfiguration(const cJSON *o, cJSON *cells)
{
    static const char queuing[] = "spec.limited.limitResponse.queuing";
    const cJSON *q = json_path(o, queuing);
    cell_name(cells, o);
    cell_path(cells, o, "spec.type", "");
    cell_path(cells, o, "spec.limited.nominalConcurrencyShares", "<none>");
    cell_path(cells, q, "queues", "<none>");
    cell_path(cells, q, "handSize", "<none>");
    cell_path(cells, q, "queueLengthLimit", "<none>");
    cell_created(cells, o);
}

static void default_prioritylevel(cJSON *o)
{
    cJSON *spec = json_get(o, "spec"), *limited = json_get(spec, "limited"),
          *exempt = json_get(spec, "exempt");
    if (!exempt && !strcmp(json_str_or(spec, "type", ""), "Exempt"))
        exempt = default_object(spec, "exempt");
    default_int(exempt, "nominalConcurrencyShares", 0);
    default_int(exempt, "lendablePercent", 0);
    default_int(limited, "nominalConcurrencyShares", 30);
    default_int(limited, "lendablePercent", 0);
    cJSON *queuing = json_path(limited, "limitResponse.queuing");
    default_int(queuing, "queues", 64);
    default_int(queuing, "handSize", 8);
    default_int(queuing, "queueLengthLimit", 50);
}

static void validate_prioritylevelconfiguration(const cJSON *object, const cJSON *old,
                                                const struct subresource *sub,
                                                struct field_errors *e)
{
    (void)old, (void)sub;
    const cJSON *spec = json_get(object, "spec");
    const char *type = text_of(spec, "type");
    bool exempt = !strcmp(type, "Exempt"), limited = json_get(spec, "limited");
    if (exempt != !strcmp(json_str_or(object, "metadata.name", ""), "exempt"))
        field_invalid_str(e, PATH_CHILD(SPEC, "type"), type,
                          "must be 'Exempt' if and only if `name` is 'exempt'");
    if (exempt && limited)
        field_forbidden(e, PATH_CHILD(SPEC, "limited"), "must be nil if the type is not Limited");
    if (strcmp(type, "Limited") != 0)
        return;
    if (json_get(spec, "exempt"))
        field_forbidden(e, PATH_CHILD(SPEC, "exempt"), "must be nil if the type is Limited");
    if (!limited)
        field_required(e, PATH_CHILD(SPEC, "limited"), "must not be empty when type is Limited");
}

static struct resource resource_prioritylevelconfigurations = {
    .group = "flowcontrol.apiserver.k8s.io",
    .version = "v1",
    .kind = "PriorityLevelConfiguration",
    .plural = "prioritylevelconfigurations",
    .singular = "prioritylevelconfiguration",
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "prioritylevelconfigurations",
    .columns = columns_prioritylevelconfiguration,
    .row = row_prioritylevelconfiguration,
    .generation = true,
    .has_status = true,
    .prepare = workload_prepare,
    .set_defaults = default_prioritylevel,
    .validate = validate_prioritylevelconfiguration,
    .status_keeps = "metadata",
};

struct resource *const kinds_flowcontrol[] = {&resource_flowschemas,
                                              &resource_prioritylevelconfigurations, NULL};
