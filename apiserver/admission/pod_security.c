/* PodSecurity: the labels of a namespace choose the standard for its pods. Pods can be refused; pod
 * templates, and the existing pods of a namespace that becomes stricter, only draw warnings. The
 * checks themselves are in pod_security_checks.c.
 * https://kubernetes.io/docs/concepts/security/pod-security-admission/ */
#include <string.h>
#include "apiserver/admission/builtin.h"
#include "apiserver/admission/pod_security.h"
#include "apiserver/schema/field_errors.h"
#include "apiserver/storage/cacher.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/base/timefmt.h"

#define LABEL "pod-security.kubernetes.io/"

static const char *const level_names[] = {"privileged", "baseline", "restricted"};

/* --- the namespace's labels --- */

/* False: it is none; the strictest counts then. */
static bool parse_level(const char *text, enum pod_security_level *out)
{
    *out = RESTRICTED;
    for (int i = 0; i < (int)ARRAY_LEN(level_names); i++)
        if (!strcmp(text, level_names[i])) {
            *out = (enum pod_security_level)i;
            return true;
        }
    return false;
}

/* "latest" or "v1.N". False: neither; the latest counts then. */
static bool parse_version(const char *text, int *out)
{
    *out = POD_SECURITY_LATEST;
    if (!strcmp(text, "latest"))
        return true;
    const char *digits = text + 3;
    if (strncmp(text, "v1.", 3) != 0 || !*digits ||
        strspn(digits, "0123456789") != strlen(digits) || (*digits == '0' && digits[1]) ||
        strlen(digits) > 9)
        return false;
    *out = atoi(digits);
    return true;
}

/* PodSecurityConfiguration; constant after the start, NULL when there is none. */
static cJSON *configuration;

bool pod_security_configure(const cJSON *from, struct error **err)
{
    const cJSON *value;
    cJSON_ArrayForEach(value, json_get(from, "defaults"))
    {
        enum pod_security_level level;
        int version;
        const char *text = cJSON_IsString(value) ? value->valuestring : "";
        if (strstr(value->string, "-version") ? !parse_version(text, &version)
                                              : !parse_level(text, &level)) {
            error_setf(err, "defaults.%s: Invalid value: \"%s\"", value->string, text);
            return false;
        }
    }
    configuration = json_dup(from);
    return true;
}

/* Whether the configuration's list has the value. If so, the audit event gives the reason. */
static bool is_exempt(const struct admission_request *a, const char *list, const char *value,
                      const char *reason)
{
    if (!value || !json_has_str(json_get(json_get(configuration, "exemptions"), list), value))
        return false;
    a->annotate(a->ctx, LABEL "exempt", reason);
    return true;
}

static const char *mode_label(const cJSON *labels, const char *mode, const char *suffix)
{
    cleanup_free char *name = mem_printf(LABEL "%s%s", mode, suffix);
    return json_map_str(labels, name);
}

/* What a label says, or the configuration where there is none. */
static const char *label_or_default(const cJSON *labels, const char *mode, const char *suffix)
{
    cleanup_free char *name = mem_printf("%s%s", mode, suffix);
    const char *text = mode_label(labels, mode, suffix);
    return text ? text : json_str(json_get(configuration, "defaults"), name);
}

/* What counts for a mode ("enforce", "audit", "warn"); without a word, everything is allowed. */
static struct pod_security_policy policy_of(const cJSON *labels, const char *mode)
{
    const char *level = label_or_default(labels, mode, ""),
               *version = label_or_default(labels, mode, "-version");
    struct pod_security_policy p = {PRIVILEGED, POD_SECURITY_LATEST};
    bool known = !level || parse_level(level, &p.level);
    if (version)
        parse_version(version, &p.version);
    if (!strcmp(mode, "enforce"))
        return p;
    if (!known) /* no reason to warn of everything */
        p.level = PRIVILEGED;
    if (!strcmp(mode, "audit") || mode_label(labels, mode, "") ||
        !mode_label(labels, "enforce", ""))
        return p;
    /* Who says nothing else is warned of what is forbidden. */
    struct pod_security_policy enforced = policy_of(labels, "enforce");
    if (enforced.level > p.level)
        p = (struct pod_security_policy){
            enforced.level, mode_label(labels, mode, "-version") ? p.version : enforced.version};
    return p;
}

static char *policy_text(struct pod_security_policy p)
{
    return p.version == POD_SECURITY_LATEST
               ? mem_printf("%s:latest", level_names[p.level])
               : mem_printf("%s:v1.%d", level_names[p.level], p.version);
}

/* What was wrong before does not keep anybody from changing the rest. */
static bool is_as_before(const char *now, const char *before)
{
    return !now || (before && !strcmp(now, before));
}

static void check_labels(const cJSON *labels, const cJSON *old, struct field_errors *errors)
{
    static const char *const modes[] = {"enforce", "audit", "warn"};
    const struct field_path *at = PATH_CHILD(PATH_ROOT("metadata"), "labels");
    for (size_t i = 0; i < ARRAY_LEN(modes); i++) {
        const char *level = mode_label(labels, modes[i], ""),
                   *version = mode_label(labels, modes[i], "-version");
        enum pod_security_level l;
        int v;
        cleanup_free char *name = mem_printf(LABEL "%s", modes[i]);
        if (!is_as_before(level, mode_label(old, modes[i], "")) && !parse_level(level, &l))
            field_invalid_str(errors, PATH_KEY(at, name), level,
                              "must be one of privileged, baseline, restricted");
        cleanup_free char *version_name = mem_printf(LABEL "%s-version", modes[i]);
        if (!is_as_before(version, mode_label(old, modes[i], "-version")) &&
            !parse_version(version, &v))
            field_invalid_str(errors, PATH_KEY(at, version_name), version,
                              "must be \"latest\" or \"v1.x\"");
    }
}

/* --- pods that were there before their namespace became stricter --- */

enum { PODS_CHECKED_MAX = 3000, PODS_CHECKED_MS = 1000 };

/* Pods that break the same rules. */
struct offence {
    char *reasons, *first; /* the name that comes first */
    size_t pods;
};
struct survey {
    struct pod_security_policy policy;
    struct offence *offences;
    size_t count, checked, all;
    int64_t until_ms;
};

static void note_offence(struct survey *s, const char *reasons, const char *pod)
{
    size_t i = 0;
    while (i < s->count && strcmp(s->offences[i].reasons, reasons) != 0)
        i++;
    if (i == s->count) {
        s->offences = mem_realloc(s->offences, ++s->count * sizeof *s->offences);
        s->offences[i] = (struct offence){.reasons = mem_strdup(reasons), .first = mem_strdup(pod)};
    } else if (strcmp(pod, s->offences[i].first) < 0) {
        free(s->offences[i].first);
        s->offences[i].first = mem_strdup(pod);
    }
    s->offences[i].pods++;
}

static bool survey_pod(void *ctx, const cJSON *pod)
{
    struct survey *s = ctx;
    s->all++;
    if (s->checked == PODS_CHECKED_MAX || time_monotonic_ms() > s->until_ms)
        return true; /* the others are counted */
    s->checked++;
    cleanup_buf struct buf reasons = {0};
    pod_security_evaluate(json_get(pod, "metadata"), json_get(pod, "spec"), s->policy, true,
                          &reasons);
    if (reasons.len)
        note_offence(s, buf_str(&reasons), json_str_or(pod, "metadata.name", ""));
    return true;
}

static int compare_offences(const void *a, const void *b)
{
    return strcmp(((const struct offence *)a)->first, ((const struct offence *)b)->first);
}

static void warn_of_pods(struct admission_request *a, const char *ns, struct pod_security_policy policy)
{
    struct survey s = {.policy = policy, .until_ms = time_monotonic_ms() + PODS_CHECKED_MS};
    if (!admission_each(a->storage, "", "pods", ns, survey_pod, &s))
        admission_warn(a, "failed to list pods while checking new PodSecurity enforce level");
    if (s.checked < s.all) {
        cleanup_free char *text =
            mem_printf("new PodSecurity enforce level only checked against the "
                       "first %zu of %zu existing pods",
                       s.checked, s.all);
        admission_warn(a, text);
    }
    if (s.count) {
        cleanup_free char *level = policy_text(policy);
        cleanup_free char *text = mem_printf("existing pods in namespace \"%s\" violate the new "
                                             "PodSecurity enforce level \"%s\"",
                                             ns, level);
        admission_warn(a, text);
        array_sort(s.offences, s.count, sizeof *s.offences, compare_offences);
    }
    for (size_t i = 0; i < s.count; i++) {
        struct offence *o = &s.offences[i];
        cleanup_free char *others =
            o->pods > 1 ? mem_printf(" (and %zu other pod%s)", o->pods - 1, o->pods > 2 ? "s" : "")
                        : mem_strdup("");
        cleanup_free char *text = mem_printf("%s%s: %s", o->first, others, o->reasons);
        admission_warn(a, text);
        free(o->first);
        free(o->reasons);
    }
    free(s.offences);
}

static bool admit_namespace(struct admission_request *a, const cJSON *ns, const cJSON *old, struct error **err)
{
    const char *name = json_str_or(ns, "metadata.name", a->name);
    const cJSON *labels = json_path(ns, "metadata.labels"),
                *before = json_path(old, "metadata.labels");
    cleanup_field_errors struct field_errors errors = {0};
    check_labels(labels, before, &errors);
    if (!field_errors_check(&errors, "", "Namespace", name, err))
        return false;
    struct pod_security_policy now = policy_of(labels, "enforce"),
                               was = policy_of(before, "enforce");
    if (old && now.level != PRIVILEGED && (now.version != was.version || now.level > was.level))
        warn_of_pods(a, name, now);
    return true;
}

/* --- pods and what makes them --- */

/* What is wrong with the pod: 'PodSecurity "level:version": ...', NULL when good. */
static char *violation(struct pod_security_policy policy, const cJSON *meta, const cJSON *spec)
{
    cleanup_buf struct buf wrong = {0};
    if (policy.level == PRIVILEGED)
        return NULL;
    pod_security_evaluate(meta, spec, policy, false, &wrong);
    cleanup_free char *text = policy_text(policy);
    return wrong.len ? mem_printf("PodSecurity \"%s\": %s", text, buf_str(&wrong)) : NULL;
}

static bool containers_equal(const cJSON *a, const cJSON *b)
{
    static const char *const lists[] = {"containers", "initContainers", "ephemeralContainers"};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        const cJSON *x = json_get(a, lists[i]), *y = json_get(b, lists[i]);
        if (!json_equal(x, y) && (cJSON_GetArraySize(x) || cJSON_GetArraySize(y)))
            return false;
    }
    return true;
}

/* Whether an update leaves alone what the standards are about. */
static bool is_unchanged(const struct admission_request *a)
{
    if (!a->old)
        return false;
    return resource_is_pod(a->r)
               ? containers_equal(json_get(a->object, "spec"), json_get(a->old, "spec"))
               : json_equal_at(a->object, a->old, a->r->pod_template);
}

/* Whether no mode that applies to the object restricts it. */
static bool is_privileged(const cJSON *labels, bool pod)
{
    return policy_of(labels, "audit").level == PRIVILEGED &&
           policy_of(labels, "warn").level == PRIVILEGED &&
           (!pod || policy_of(labels, "enforce").level == PRIVILEGED);
}

static bool admit_template(struct admission_request *a, const cJSON *template, const cJSON *labels,
                           struct error **err)
{
    const cJSON *meta = json_get(template, "metadata"), *spec = json_get(template, "spec");
    cleanup_free char *audited = violation(policy_of(labels, "audit"), meta, spec);
    if (audited) {
        cleanup_free char *text = mem_printf("would violate %s", audited);
        a->annotate(a->ctx, LABEL "audit-violations", text);
    }
    if (resource_is_pod(a->r)) {
        struct pod_security_policy enforced = policy_of(labels, "enforce");
        cleanup_free char *policy = policy_text(enforced), *wrong = violation(enforced, meta, spec);
        a->annotate(a->ctx, LABEL "enforce-policy", policy);
        if (wrong) {
            cleanup_free char *why = mem_printf("violates %s", wrong);
            return admission_refuse(a, why, err);
        }
    }
    cleanup_free char *warn = violation(policy_of(labels, "warn"), meta, spec);
    if (warn) {
        cleanup_free char *text = mem_printf("would violate %s", warn);
        admission_warn(a, text);
    }
    return true;
}

bool pod_security_validate(struct admission_request *a, struct error **err)
{
    if (a->r->is_namespace)
        return admit_namespace(a, a->object, a->old, err);
    if (!a->r->pod_template || is_exempt(a, "namespaces", a->ns, "namespace") ||
        is_exempt(a, "usernames", a->user->name, "user"))
        return true;
    bool pod = resource_is_pod(a->r);
    const struct stored *ns = admission_home(a);
    if (!ns && (!pod || is_unchanged(a)))
        return true;
    if (!ns) {
        error_setf(err, "failed to lookup namespace \"%s\"", a->ns);
        return false;
    }
    bool has_policy = configuration || strstr(ns->json, LABEL); /* most have none */
    cleanup_json cJSON *namespace = has_policy ? json_parse(ns->json, ns->len, err) : NULL;
    if (has_policy && !namespace)
        return false;
    const cJSON *labels = json_path(namespace, "metadata.labels");
    if (!has_policy || is_privileged(labels, pod)) {
        if (pod)
            a->annotate(a->ctx, LABEL "enforce-policy", "privileged:latest");
        return true;
    }
    const cJSON *template = pod ? a->object : json_path(a->object, a->r->pod_template);
    const char *runtime_class = json_str(template, "spec.runtimeClassName");
    return is_unchanged(a) || is_exempt(a, "runtimeClasses", runtime_class, "runtimeClass") ||
           admit_template(a, template, labels, err);
}
