/* The kinds of Dynamic Resource Allocation (resource.k8s.io): DeviceClasses, ResourceClaims,
 * ResourceClaimTemplates and ResourceSlices. Most of their validation is in the checks that the
 * schema names. CEL selectors are only compiled and their cost estimated; the scheduler runs
 * them. */
#include <ctype.h>
#include <string.h>
#include "apiserver/kinds/dra.h"
#include "apiserver/kinds/kind.h"
#include "apiserver/object/metadata.h"
#include "common/cel/device.h"
#include "common/json/json_index.h"
#include "common/api/devices.h"
#include "common/api/quantity.h"
#include "common/api/quota.h"
#include "apiserver/validation/expressions.h"
#include "common/base/timefmt.h"
#include "common/program/features.h"

/* --- checks that the schema names --- */

void check_device_selector(const cJSON *expression, const struct field_path *p,
                           struct field_errors *e)
{
    enum { EXPRESSION_MAX = 10240 }; /* the schema refuses longer ones */
    if (!cJSON_IsString(expression) || strlen(expression->valuestring) > EXPRESSION_MAX ||
        field_errors_full(e))
        return;
    cleanup_error struct error *why = NULL;
    const struct cel_device_limits limits = {new_expression_features(),
                                             !feature_enabled(FEATURE_DRAConsumableCapacity)};
    struct cel_program *program = cel_device_selector(expression->valuestring, limits, &why);
    if (!program)
        field_invalid(e, p, expression, "%s", error_message(why));
    else if (cel_estimate(program, NULL).max > CEL_COST_PER_CALL)
        field_forbidden(e, p, "too complex, exceeds cost limit");
    field_errors_charge(e, p, cel_compile_steps(program, expression->valuestring));
    cel_program_free(program);
}

void check_device_request(const cJSON *r, const struct field_path *p, struct field_errors *e)
{
    static const char one[] = "exactly one of `exactly` or `firstAvailable` is required";
    bool exactly = json_get(r, "exactly") != NULL,
         first = cJSON_GetArraySize(json_get(r, "firstAvailable")) > 0;
    if (!exactly && !first)
        field_required(e, p, one);
    else if (exactly && first)
        field_invalid(e, p, NULL, "%s, but multiple fields are set", one);
}

void check_device_count(const cJSON *r, const struct field_path *p, struct field_errors *e)
{
    const char *mode = text_of(r, "allocationMode");
    int64_t count = json_int(r, "count", 0);
    if (!strcmp(mode, "All") && count)
        field_invalid_int(e, PATH_CHILD(p, "count"), count,
                          "must not be specified when allocationMode is 'All'");
    else if (!strcmp(mode, "ExactCount") && count <= 0)
        field_invalid_int(e, PATH_CHILD(p, "count"), count, "must be greater than zero");
}

/* "request" or "request/subrequest" */
static bool is_requested(struct json_index *index, const cJSON *claim, const char *name)
{
    const char *slash = strchrnul(name, '/');
    cleanup_free char *first = mem_strndup(name, (size_t)(slash - name));
    const cJSON *request = json_index_find(index, json_get(claim, "requests"), "name", first);
    return *slash ? json_index_find(index, json_get(request, "firstAvailable"), "name", slash + 1)
                  : request;
}

static void check_requested(struct json_index *index, const cJSON *claim, const char *name,
                            const struct field_path *p, struct field_errors *e)
{
    if (!is_requested(index, claim, name))
        field_invalid_str(e, p, name,
                          "must be the name of a request in the claim or the name of a request and "
                          "a subrequest separated by '/'");
}

void check_device_claim(const cJSON *claim, const struct field_path *p, struct field_errors *e)
{
    static const char *const lists[] = {"constraints", "config"};
    cleanup_json_index struct json_index index = {0};
    for (size_t l = 0; l < ARRAY_LEN(lists); l++) {
        int i = 0;
        EACH (item, json_get(claim, lists[l])) {
            const struct field_path at = {PATH_CHILD(p, lists[l]), NULL, NULL, i++};
            int k = 0;
            EACH (r, json_get(item, "requests"))
                check_requested(&index, claim, cJSON_IsString(r) ? r->valuestring : "",
                                PATH_INDEX(PATH_CHILD(&at, "requests"), k++), e);
        }
    }
}

const char *name_uuid(const char *s)
{
    static const char form[] = "00000000-0000-0000-0000-000000000000";
    for (size_t i = 0; i < sizeof form; i++)
        if (form[i] == '0' ? !s[i] || !strchr("0123456789abcdef", s[i]) : s[i] != form[i])
            return "must be a lowercase UUID in 8-4-4-4-12 format";
    return NULL;
}

const char *name_interface_address(const char *s)
{
    return is_cidr(s)
               ? NULL
               : "must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)";
}

void check_device_effect(const cJSON *t, const struct field_path *p, struct field_errors *e)
{
    if (!version_reached(35) && same_text(text_of(t, "effect"), "None"))
        field_not_supported(e, PATH_CHILD(p, "effect"), "None", "NoExecute,NoSchedule");
}

void check_device_toleration(const cJSON *t, const struct field_path *p, struct field_errors *e)
{
    const char *value = text_of(t, "value");
    check_device_effect(t, p, e);
    if (strcmp(text_of(t, "operator"), "Exists") != 0)
        check_format(value, name_label_value, PATH_CHILD(p, "value"), e);
    else if (*value)
        field_invalid_str(e, PATH_CHILD(p, "value"), value, "must be empty for operator `Exists`");
}

/* The name of an attribute or a capacity: a C identifier, which may follow a domain and a slash. */
const char *name_device_attribute(const char *s)
{
    enum { DOMAIN_MAX = 63, IDENTIFIER_MAX = 32 };
    const char *slash = strchr(s, '/'), *name = slash ? slash + 1 : s;
    if (strchr(name, '/') && !version_reached(35))
        return NULL; /* Kubernetes 1.34 does not check such a name */
    cleanup_free char *domain = slash ? mem_strndup(s, (size_t)(slash - s)) : NULL;
    if (domain && strlen(domain) > DOMAIN_MAX)
        return "the domain must be no more than 63 bytes";
    if (strlen(name) > IDENTIFIER_MAX)
        return "the name must be no more than 32 bytes";
    const char *end = name;
    while (isalnum((unsigned char)*end) || *end == '_')
        end++;
    if (*end || !*name || isdigit((unsigned char)*name))
        return "a valid C identifier must start with alphabetic character or '_', followed by a "
               "string of alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or "
               "'MyName', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')";
    return domain ? name_caseless_dns_subdomain(domain) : NULL;
}

void check_device_constraint(const cJSON *c, const struct field_path *p, struct field_errors *e)
{
    const char *field = json_get(c, "matchAttribute") ? "matchAttribute" : "distinctAttribute";
    const char *name = json_str(c, field);
    if (name)
        check_format(name, name_device_attribute, PATH_CHILD(p, field), e);
    else if (feature_enabled(FEATURE_DRAConsumableCapacity))
        field_required(e, p,
                       "exactly one of \"matchAttribute\" or \"distinctAttribute\" is required, "
                       "but multiple fields are set");
    else
        field_required(e, PATH_CHILD(p, "matchAttribute"), "");
    if (name && *name && !strchr(name, '/'))
        field_invalid_str(e, PATH_CHILD(p, field), name, "must include a domain");
}

void check_device_attribute(const cJSON *attribute, const struct field_path *p,
                            struct field_errors *e)
{
    int n = cJSON_GetArraySize(attribute);
    if (n == 0)
        field_required(e, p, "exactly one value must be specified");
    else if (n > 1)
        field_invalid(e, p, attribute, "exactly one value must be specified");
    const char *version = json_map_str(attribute, "version");
    if (version && !cel_device_version_is_valid(version))
        field_invalid_str(e, PATH_CHILD(p, "version"), version,
                          "must be a string compatible with semver.org spec 2.0.0");
}

/* Of a device's capacity a request may ask for one of some amounts, or for one of a range. */
static void check_valid_values(const cJSON *policy, struct quantity all, const struct field_path *p,
                               struct field_errors *e)
{
    struct quantity q, last = {0};
    int i = 0;
    EACH (v, json_get(policy, "validValues")) {
        if (!cJSON_IsString(v) || !quantity_parse(v->valuestring, &q))
            continue;
        if (q.nano > all.nano)
            field_invalid(e, PATH_INDEX(p, i), v, "option is larger than capacity value");
        if (i && q.nano < last.nano)
            field_invalid(e, PATH_INDEX(p, i), v, "values must be sorted in ascending order");
        if (i && q.nano != last.nano && device_range_amount(q) == device_range_amount(last))
            field_duplicate(e, PATH_INDEX(p, i), v);
        last = q;
        i++;
    }
    if (!json_has_str(json_get(policy, "validValues"), text_of(policy, "default")))
        field_invalid(e, p, json_get(policy, "default"),
                      "default value is not valid according to the requestPolicy");
}

/* A range with a fraction is computed in thousandths, so all of its amounts must fit those. */
static void check_fractions(const cJSON *policy, const struct field_path *p, struct field_errors *e)
{
    static const char *const names[] = {"default", "min", "max", "step"};
    struct quantity amounts[ARRAY_LEN(names)] = {0};
    char text[QUANTITY_TEXT_MAX];
    bool fractional = false;
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        quota_amount(i ? json_get(policy, "validRange") : policy, names[i], &amounts[i]);
        fractional |= device_range_amount(amounts[i]) % 1000000000 != 0;
    }
    for (size_t i = 0; fractional && i < ARRAY_LEN(names); i++)
        if ((__int128)quantity_milli_value(amounts[i]) * 1000000 != amounts[i].nano)
            field_invalid_str(e, PATH_CHILD(p, names[i]), quantity_print(amounts[i], text),
                              "value cannot be represented as a milli value");
}

static bool is_between_steps(struct quantity q, struct quantity min, struct quantity step)
{
    return (device_range_amount(q) - device_range_amount(min)) % device_range_amount(step) != 0;
}

static void check_valid_range(const cJSON *policy, struct quantity all, const struct field_path *p,
                              struct field_errors *e)
{
    const cJSON *range = json_get(policy, "validRange");
    struct quantity usual, min, max, step;
    if (!quota_amount(range, "min", &min) || !quota_amount(policy, "default", &usual))
        return;
    check_fractions(policy, p, e);
    bool bounded = quota_amount(range, "max", &max),
         stepped = quota_amount(range, "step", &step) && step.nano > 0;
    const struct {
        bool wrong;
        const char *field, *why;
    } faults[] = {
        {min.nano > all.nano, "min", "min is larger than capacity value"},
        {usual.nano < min.nano, "min", "default is less than min"},
        {bounded && max.nano > all.nano, "max", "max is larger than capacity value"},
        {bounded && usual.nano > max.nano, "max", "default is more than max"},
        {stepped && min.nano + step.nano > all.nano, "step",
         "one step is larger than capacity value"},
        {stepped &&
             (is_between_steps(usual, min, step) || (bounded && is_between_steps(max, min, step))),
         "step", "value is not a multiple of a given step"},
    };
    for (size_t i = 0; i < ARRAY_LEN(faults); i++)
        if (faults[i].wrong)
            field_invalid_str(e, PATH_CHILD(p, faults[i].field), text_of(range, faults[i].field),
                              "%s", faults[i].why);
}

static void check_request_policy(const cJSON *capacity, const struct field_path *p,
                                 struct field_errors *e)
{
    const cJSON *policy = json_get(capacity, "requestPolicy"),
                *values = json_get(policy, "validValues"), *range = json_get(policy, "validRange");
    struct quantity all = {0};
    quota_amount(capacity, "value", &all);
    if (values && range)
        field_forbidden(e, p,
                        "exactly one policy can be specified, cannot specify \"validValues\" and "
                        "\"validRange\" at the same time");
    else if ((values || range) && !json_get(policy, "default"))
        field_required(e, PATH_CHILD(p, "default"),
                       values ? "required when validValues is defined"
                              : "required when validRange is defined");
    else if (values)
        check_valid_values(policy, all, PATH_CHILD(p, "validValues"), e);
    else
        check_valid_range(policy, all, PATH_CHILD(p, "validRange"), e);
}

static void check_device_size(const cJSON *device, const struct field_path *p,
                              struct field_errors *e)
{
    enum { ENTRIES_MAX = 32, VALUES_MAX = 48 };
    int entries = cJSON_GetArraySize(json_get(device, "capacity")), values = 0;
    EACH (attribute, json_get(device, "attributes")) {
        entries++;
        EACH (value, attribute)
            values += cJSON_IsArray(value) ? cJSON_GetArraySize(value) : 1;
    }
    if (entries > ENTRIES_MAX)
        field_invalid_int(e, p, entries,
                          "the total number of attributes and capacities must not exceed %d",
                          ENTRIES_MAX);
    if (values > VALUES_MAX && version_reached(36))
        field_invalid_int(e, p, values, "the total number of attribute values must not exceed %d",
                          VALUES_MAX);
}

void check_device(const cJSON *device, const struct field_path *p, struct field_errors *e)
{
    static const char *const lists[] = {"bindingConditions", "bindingFailureConditions"};
    check_device_size(device, p, e);
    for (int i = 0; i < 2; i++)
        if (!json_get(device, lists[i]) && json_get(device, lists[!i]))
            field_invalid(e, PATH_CHILD(p, lists[i]), NULL, "%s are required to use %s", lists[i],
                          lists[!i]);
    EACH (capacity, json_get(device, "capacity")) {
        const struct field_path *at = PATH_KEY(PATH_CHILD(p, "capacity"), capacity->string);
        if (json_bool(device, "allowMultipleAllocations", false))
            check_request_policy(capacity, PATH_CHILD(at, "requestPolicy"), e);
        else
            check_unset(capacity, "requestPolicy", "allowMultipleAllocations must be true", at, e);
    }
}

void check_device_nodes(const cJSON *selector, const struct field_path *p, struct field_errors *e)
{
    const cJSON *terms = json_get(selector, "nodeSelectorTerms");
    check_node_selector(selector, p, e);
    if (cJSON_GetArraySize(terms) != 1)
        field_invalid(e, PATH_CHILD(p, "nodeSelectorTerms"), terms,
                      "must have exactly one node selector term");
}

/* Where its devices are said to be, one of the ways. */
static int count_places(const cJSON *o, const char *const *ways, struct buf *names,
                        const struct field_path *p, struct field_errors *e)
{
    int n = 0;
    for (; *ways; ways++) {
        const cJSON *v = json_get(o, *ways);
        const struct field_path *at = PATH_CHILD(p, *ways);
        if (!v)
            continue;
        if (cJSON_IsString(v) && !*v->valuestring)
            field_invalid_str(e, at, "", "must be either unset or set to a non-empty string");
        else if (cJSON_IsFalse(v))
            field_invalid(e, at, v, "must be either unset or set to true");
        else
            buf_printf(names, "%s`%s`", n++ ? ", " : "{", *ways);
    }
    if (n)
        buf_addc(names, '}');
    return n;
}

/* In 1.34, a device can only consume the counters of its own slice. */
static void check_own_counters(const cJSON *spec, const cJSON *device, struct json_index *index,
                               const struct field_path *p, struct field_errors *e)
{
    int i = 0;
    EACH (consumed, json_get(device, "consumesCounters")) {
        const struct field_path *at = PATH_INDEX(PATH_CHILD(p, "consumesCounters"), i++);
        const char *name = text_of(consumed, "counterSet");
        const cJSON *set = json_index_find(index, json_get(spec, "sharedCounters"), "name", name);
        if (!set)
            field_invalid_str(
                e, PATH_CHILD(at, "counterSet"), name,
                "must reference a counterSet defined in the ResourceSlice sharedCounters");
        EACH (counter, set ? json_get(consumed, "counters") : NULL)
            if (!json_index_get(index, json_get(set, "counters"), counter->string))
                field_invalid_str(
                    e, PATH_CHILD(at, "counters"), counter->string,
                    "must reference a counter defined in the ResourceSlice sharedCounters");
    }
}

/* Taints, counters and lists of attribute values halve the number of devices in a slice. */
static void check_device_total(const cJSON *devices, const struct field_path *p,
                               struct field_errors *e)
{
    enum { ADVANCED_DEVICES_MAX = 64 };
    bool is_advanced = false;
    EACH (device, devices) {
        is_advanced |= json_get(device, "taints") || json_get(device, "consumesCounters");
        EACH (attribute, json_get(device, "attributes"))
            is_advanced |= cJSON_IsArray(attribute->child);
    }
    if (is_advanced && version_reached(35) && cJSON_GetArraySize(devices) > ADVANCED_DEVICES_MAX)
        field_too_many(e, p, cJSON_GetArraySize(devices), ADVANCED_DEVICES_MAX);
}

void check_slice(const cJSON *spec, const struct field_path *p, struct field_errors *e)
{
#define ONE_PLACE                                                                                  \
    "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required"
    static const char *const ways[] = {"nodeName", "nodeSelector", "allNodes",
                                       "perDeviceNodeSelection", NULL};
    cleanup_buf struct buf names = {0};
    int places = count_places(spec, ways, &names, p, e);
    if (places == 0)
        field_required(e, p, ONE_PLACE);
    else if (places > 1)
        field_invalid_str(e, p, buf_str(&names), ONE_PLACE ", but multiple fields are set");
    if (version_reached(35) && json_get(spec, "sharedCounters") && json_get(spec, "devices"))
        field_invalid_str(e, p, "", "only one of `sharedCounters` or `devices` is allowed");
    cleanup_json_index struct json_index index = {0};
    bool each = json_bool(spec, "perDeviceNodeSelection", false);
    const struct field_path list = {p, "devices", NULL, 0};
    check_device_total(json_get(spec, "devices"), &list, e);
    int i = 0;
    EACH (device, json_get(spec, "devices")) {
        const struct field_path at = {&list, NULL, NULL, i++};
        if (!version_reached(35))
            check_own_counters(spec, device, &index, &at, e);
        cleanup_buf struct buf own = {0};
        int n = count_places(device,
                             (const char *const[]){"nodeName", "nodeSelector", "allNodes", NULL},
                             &own, &at, e);
        if (!each && n)
            field_invalid(e, &at, NULL,
                          "`nodeName`, `nodeSelector` and `allNodes` can only be set if "
                          "`perDeviceNodeSelection` is set to true in the "
                          "ResourceSlice spec");
        else if (each && n != 1)
            field_required(e, &at,
                           "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required "
                           "when `perDeviceNodeSelection` is set to "
                           "true in the ResourceSlice spec");
    }
}

/* --- DeviceClass --- */

static const struct resource_column columns_plain[] = {
    COL_NAME,
    COL_AGE,
    COL_END,
};

static void row_plain(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_created(cells, o);
}

static struct resource resource_deviceclasses = {
    .group = "resource.k8s.io",
    .version = "v1",
    .kind = "DeviceClass",
    .plural = "deviceclasses",
    .singular = "deviceclass",
    .verbs = VERBS_ALL,
    .storage_prefix = "deviceclasses",
    .columns = columns_plain,
    .row = row_plain,
    .generation = true,
    .returns_deleted = true,
};

/* --- ResourceClaim --- */

static const struct resource_column columns_resourceclaim[] = {
    COL_NAME,
    COL("State", "Whether the claim has its devices, and whether they are in use."),
    COL_AGE,
    COL_END,
};

static void row_resourceclaim(const cJSON *o, cJSON *cells)
{
    cleanup_buf struct buf state = {0};
    bool going = json_path(o, "metadata.deletionTimestamp") != NULL,
         allocated = json_path(o, "status.allocation") != NULL;
    if (going)
        buf_adds(&state, "deleted");
    if (allocated)
        buf_printf(&state, "%sallocated", going ? "," : "");
    else if (!going)
        buf_adds(&state, "pending");
    if (allocated && cJSON_GetArraySize(json_path(o, "status.reservedFor")))
        buf_adds(&state, ",reserved");
    cell_name(cells, o);
    cell_str(cells, buf_str(&state));
    cell_created(cells, o);
}

static void default_device_request(cJSON *r)
{
    if (!cJSON_IsObject(r))
        return;
    default_string(r, "allocationMode", "ExactCount");
    if (!strcmp(json_str_or(r, "allocationMode", ""), "ExactCount"))
        default_int(r, "count", 1);
    EACH (t, json_get(r, "tolerations")) {
        default_string(t, "operator", "Equal");
    }
}

static void default_device_requests(const cJSON *claim_spec)
{
    EACH (r, json_path(claim_spec, "devices.requests")) {
        bool is_v1beta1 = *text_of(r, "deviceClassName");
        default_device_request(is_v1beta1 ? r : json_get(r, "exactly"));
        EACH (s, json_get(r, "firstAvailable")) {
            default_device_request(s);
        }
    }
}

static void default_resourceclaim(cJSON *o)
{
    default_device_requests(json_get(o, "spec"));
}

/* Deallocating a claim also removes what drivers have reported about its devices. */
static bool prepare_resourceclaim(cJSON *claim, const cJSON *old, const struct subresource *sub,
                                  struct error **err)
{
    cJSON *devices = json_path(claim, "status.devices");
    if (devices && !json_path(claim, "status.allocation")) {
        for (cJSON *device = devices->child, *next; device; device = next) {
            next = device->next;
            if (device_find(json_path(old, CLAIM_RESULTS), device))
                cJSON_Delete(cJSON_DetachItemViaPointer(devices, device));
        }
        if (!devices->child)
            json_remove(claim, "status.devices");
    }
    return workload_prepare(claim, old, sub, err);
}

/* Devices may be given and taken back, but not exchanged under the pods that use them. */
static void validate_resourceclaim(const cJSON *object, const cJSON *old,
                                   const struct subresource *sub, struct field_errors *e)
{
    cleanup_json_index struct json_index index = {0};
    const cJSON *status = json_get(object, "status"), *allocation = json_get(status, "allocation");
    if (!subresource_is_status(sub))
        return;
    if (allocation && json_path(old, "status.allocation"))
        check_immutable(status, json_get(old, "status"), "allocation", PATH_ROOT("status"), e);
    if (!allocation && cJSON_GetArraySize(json_get(status, "reservedFor")))
        field_forbidden(e, PATH_CHILD(PATH_ROOT("status"), "reservedFor"),
                        "may not be specified when `allocated` is not set");
    const cJSON *results = json_path(allocation, "devices.results");
    int i = 0;
    EACH (result, results)
        check_requested(
            &index, json_path(object, "spec.devices"), text_of(result, "request"),
            PATH_CHILD(PATH_INDEX(PATH_ROOT("status.allocation.devices.results"), i++), "request"),
            e);
    i = 0;
    EACH (device, json_get(status, "devices")) {
        if (!device_find(results, device))
            field_invalid(e, PATH_INDEX(PATH_ROOT("status.devices"), i), device,
                          "must be an allocated device in the claim");
        i++;
    }
}

/* As in Kubernetes, a write to /status owns the metadata that it states, which is not stored.
 */
static const char *const *resourceclaim_unowned(const struct subresource *sub)
{
    static const char *const object[] = {"status", NULL}, *const status[] = {"spec", NULL};
    return sub ? status : object;
}

static struct resource resource_resourceclaims = {
    .group = "resource.k8s.io",
    .version = "v1",
    .kind = "ResourceClaim",
    .plural = "resourceclaims",
    .singular = "resourceclaim",
    .namespaced = true,
    .verbs = VERBS_ALL,
    .subresources = SUBRESOURCES(SUB_STATUS),
    .storage_prefix = "resourceclaims",
    .columns = columns_resourceclaim,
    .row = row_resourceclaim,
    .has_status = true,
    .prepare = prepare_resourceclaim,
    .status_keeps = "metadata",
    .unowned = resourceclaim_unowned,
    .set_defaults = default_resourceclaim,
    .validate = validate_resourceclaim,
    .validates_status = true,
    .returns_deleted = true,
};

/* --- ResourceClaimTemplate --- */

static void default_resourceclaimtemplate(cJSON *o)
{
    default_device_requests(json_path(o, "spec.spec"));
}

static struct resource resource_resourceclaimtemplates = {
    .group = "resource.k8s.io",
    .version = "v1",
    .kind = "ResourceClaimTemplate",
    .plural = "resourceclaimtemplates",
    .singular = "resourceclaimtemplate",
    .namespaced = true,
    .verbs = VERBS_ALL,
    .storage_prefix = "resourceclaimtemplates",
    .columns = columns_plain,
    .row = row_plain,
    .set_defaults = default_resourceclaimtemplate,
    .returns_deleted = true,
};

/* --- ResourceSlice --- */

static const struct resource_column columns_resourceslice[] = {
    COL_NAME,
    COL("Node", "Node that the devices are on."),
    COL("Driver", "Driver of the devices."),
    COL("Pool", "Pool that the slice is a part of."),
    COL_AGE,
    COL_END,
};

static void row_resourceslice(const cJSON *o, cJSON *cells)
{
    cell_name(cells, o);
    cell_path(cells, o, "spec.nodeName", "<unset>");
    cell_path(cells, o, "spec.driver", "");
    cell_path(cells, o, "spec.pool.name", "");
    cell_created(cells, o);
}

static void default_resourceslice(cJSON *slice)
{
    schema_default(schema_find("resource.k8s.io", "v1", "ResourceSlice"), slice);
    char now[TIME_TEXT_MAX];
    meta_now(now);
    EACH (device, json_path(slice, "spec.devices")) {
        const cJSON *of_v1beta1 = json_get(device, "basic");
        EACH (taint, json_get(of_v1beta1 ? of_v1beta1 : device, "taints"))
            default_string(taint, "timeAdded", now);
    }
}

static struct resource resource_resourceslices = {
    .group = "resource.k8s.io",
    .version = "v1",
    .kind = "ResourceSlice",
    .plural = "resourceslices",
    .singular = "resourceslice",
    .verbs = VERBS_ALL,
    .storage_prefix = "resourceslices",
    .columns = columns_resourceslice,
    .row = row_resourceslice,
    .set_defaults = default_resourceslice,
    .generation = true,
    .returns_deleted = true,
};

void dra_choose_field_selectors(void)
{
    static const char *const fields[] = {"spec.pool.name", "spec.driver", "spec.nodeName", NULL};
    resource_resourceslices.field_selectors = version_reached(37) ? fields : fields + 1;
}

struct resource *const kinds_resource[] = {&resource_deviceclasses, &resource_resourceclaims,
                                           &resource_resourceclaimtemplates,
                                           &resource_resourceslices, NULL};
