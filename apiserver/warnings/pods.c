/* Warnings for pods and pod templates: deprecated annotations, duplicate variables and list
 * entries, selectors that match nothing, fractions of a byte. The table at the end says where in a
 * pod's spec each check applies, also those of the other files. */
#include "apiserver/warnings/rule.h"
#include "common/api/apparmor.h"
#include "common/api/quantity.h"
#include "common/base/strmap.h"

#define INSTEAD(field) "; use the \"" field "\" field instead"

static void warn_of_annotations(const struct warner *w, const cJSON *annotations,
                                const struct field_path *path)
{
    static const char *const old[][2] = {
        {"scheduler.alpha.kubernetes.io/critical-pod",
         "non-functional in v1.16+" INSTEAD("priorityClassName")},
        {"security.alpha.kubernetes.io/sysctls", "non-functional in v1.11+" INSTEAD("sysctls")},
        {"security.alpha.kubernetes.io/unsafe-sysctls",
         "non-functional in v1.11+" INSTEAD("sysctls")},
    };
    for (size_t i = 0; i < ARRAY_LEN(old); i++)
        if (json_get(annotations, old[i][0]))
            warn_at(w, PATH_KEY(path, old[i][0]), "%s", old[i][1]);
}

#define SECCOMP_WARNING  "non-functional in v1.27+" INSTEAD("seccompProfile")
#define APPARMOR_WARNING "deprecated since v1.30" INSTEAD("appArmorProfile")
#define APPARMOR_PREFIX  "container.apparmor.security.beta.kubernetes.io/"
#define APPARMOR_FIELD   "securityContext.appArmorProfile"
#define SECCOMP_FIELD    "securityContext.seccompProfile"

/* A profile that an annotation for each container can name. */
struct profile_rule {
    const char *prefix, *field, *warning;
    bool (*is_covered)(const cJSON *spec, const char *annotation); /* by the pod's field; or NULL */
};

static void warn_of_profiles(const struct warner *w, const cJSON *template,
                             const struct field_path *path, const struct profile_rule *rule)
{
    const cJSON *annotations = json_path(template, "metadata.annotations"),
                *spec = json_get(template, "spec");
    cleanup_json_index struct json_index index = {0};
    EACH (list, annotations ? spec : NULL) {
        EACH (container, one_of(list->string, "initContainers,containers") ? list : NULL) {
            cleanup_free char *key = mem_printf("%s%s", rule->prefix, text_of(container, "name"));
            const char *value = cJSON_GetStringValue(json_index_get(&index, annotations, key));
            if (value && !json_path(container, rule->field) &&
                !(rule->is_covered && rule->is_covered(spec, value)))
                warn_at(w, PATH_KEY(PATH_CHILD(path, "metadata.annotations"), key), "%s",
                        rule->warning);
        }
    }
}

static bool has_apparmor_profile(const cJSON *spec, const char *annotation)
{
    (void)annotation;
    return json_path(spec, APPARMOR_FIELD);
}

static bool has_same_apparmor_profile(const cJSON *spec, const char *annotation)
{
    cleanup_json cJSON *profile = apparmor_profile_of_annotation(annotation);
    return profile && json_equal(profile, json_path(spec, APPARMOR_FIELD));
}

void warn_of_pod_apparmor(const struct warner *w, const cJSON *pod, const struct field_path *path)
{
    static const struct profile_rule rule = {APPARMOR_PREFIX, APPARMOR_FIELD, APPARMOR_WARNING,
                                             has_same_apparmor_profile};
    if (!same_text(json_str_or(pod, "spec.os.name", ""), "windows"))
        warn_of_profiles(w, pod, path, &rule);
}

/* An annotation that accompanies a field draws no warning. The path of a pod is NULL. */
static void warn_of_profile_annotations(const struct warner *w, const cJSON *template,
                                        const struct field_path *path)
{
    static const char key[] = "seccomp.security.alpha.kubernetes.io/pod";
    static const struct profile_rule seccomp = {"container.seccomp.security.alpha.kubernetes.io/",
                                                SECCOMP_FIELD, SECCOMP_WARNING, NULL};
    static const struct profile_rule apparmor = {APPARMOR_PREFIX, APPARMOR_FIELD, APPARMOR_WARNING,
                                                 has_apparmor_profile};
    if (json_get(json_path(template, "metadata.annotations"), key) &&
        !json_path(template, "spec." SECCOMP_FIELD))
        warn_at(w, PATH_KEY(PATH_CHILD(path, "metadata.annotations"), key), SECCOMP_WARNING);
    warn_of_profiles(w, template, path, &seccomp);
    if (path)
        warn_of_profiles(w, template, path, &apparmor);
}

/* Of several variables with one name only the last counts, unless it builds on the first. */
static void warn_of_variables(const struct warner *w, const cJSON *env,
                              const struct field_path *path)
{
    int index = 0;
    cleanup_strmap struct strmap names = {0};
    EACH (variable, env) {
        const char *name = text_of(variable, "name"), *value = text_of(variable, "value");
        cleanup_free char *reference = strmap_add(&names, name) ? NULL : mem_printf("$(%s)", name);
        if (reference && (!strstr(value, reference) || same_text(value, reference)))
            warn_at(w, PATH_INDEX(path, index),
                    "hides previous definition of \"%s\", which may be dropped when using apply",
                    name);
        index++;
    }
}

/* "100m" of memory is a tenth of a byte. */
void warn_of_fractional_bytes(const struct warner *w, const cJSON *amounts,
                              const struct field_path *path)
{
    struct quantity q;
    EACH (amount, amounts)
        if (one_of(amount->string, "memory,ephemeral-storage,storage") && cJSON_IsString(amount) &&
            quantity_parse(amount->valuestring, &q) && q.nano % 1000000000 != 0)
            warn_at(w, PATH_KEY(path, amount->string),
                    "fractional byte value \"%s\" is invalid, must be an integer",
                    amount->valuestring);
}

static void warn_of_entries(const struct warner *w, const cJSON *list,
                            const struct field_path *path)
{
    const char *key = same_text(list->string, "hostAliases") ? "ip" : "name";
    int index = 0;
    cleanup_strmap struct strmap seen = {0};
    EACH (entry, list) {
        const struct field_path *at = PATH_CHILD(PATH_INDEX(path, index++), key);
        if (!strmap_add(&seen, text_of(entry, key)))
            warn_at(w, at, "duplicate %s \"%s\"", key, text_of(entry, key));
        if (!*text_of(entry, key))
            warn_at(w, at, "invalid empty %s \"\"", key);
    }
}

static void warn_of_null_selector(const struct warner *w, const cJSON *term,
                                  const struct field_path *path)
{
    if (!json_get(term, "labelSelector"))
        warn_at(w, PATH_CHILD(path, "labelSelector"),
                "a null labelSelector results in matching no pod");
}

static void warn_of_grace_period(const struct warner *w, const cJSON *seconds,
                                 const struct field_path *path)
{
    if (json_number_int(seconds) < 0)
        warn_at(w, path, "must be >= 0; negative values are invalid and will be treated as 1");
}

#define REQUIRED  "requiredDuringSchedulingIgnoredDuringExecution"
#define PREFERRED "preferredDuringSchedulingIgnoredDuringExecution"

static const struct {
    const char *member, *pattern;
    warning_fn *check;
} rules[] = {
    {"nodeSelector", "", warn_of_node_labels},
    {"affinity", "nodeAffinity." REQUIRED ".nodeSelectorTerms.*.matchExpressions.*",
     warn_of_node_expression},
    {"affinity", "nodeAffinity." PREFERRED ".*.preference.matchExpressions.*",
     warn_of_node_expression},
    {"affinity", "podAffinity|podAntiAffinity." REQUIRED ".*", warn_of_null_selector},
    {"affinity", "podAffinity|podAntiAffinity." PREFERRED ".*.podAffinityTerm",
     warn_of_null_selector},
    {"topologySpreadConstraints", "*.topologyKey", warn_of_topology_key},
    {"topologySpreadConstraints", "*", warn_of_null_selector},
    {"volumes", "*", warn_of_volume_type},
    {"volumes", "*", warn_of_volume_paths},
    {"volumes", "*.ephemeral.volumeClaimTemplate.spec.resources.limits|requests",
     warn_of_fractional_bytes},
    {"hostAliases", "", warn_of_entries},
    {"hostAliases", "*.ip", warn_of_address},
    {"dnsConfig", "nameservers.*", warn_of_address},
    {"imagePullSecrets", "", warn_of_entries},
    {"overhead", "", warn_of_fractional_bytes},
    {"initContainers", "*.resources.limits|requests", warn_of_fractional_bytes},
    {"initContainers", "*.env", warn_of_variables},
    {"containers", "*.resources.limits|requests", warn_of_fractional_bytes},
    {"containers", "*.env", warn_of_variables},
    {"terminationGracePeriodSeconds", "", warn_of_grace_period},
};

void warn_of_pod_template(const struct warner *w, const cJSON *template,
                          const struct field_path *path)
{
    const cJSON *spec = json_get(template, "spec");
    const struct field_path *at = PATH_CHILD(path, "spec");
    warning_visit(w, template, path, "metadata.annotations", warn_of_annotations);
    warn_of_profile_annotations(w, template, path);
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        const cJSON *member = json_get(spec, rules[i].member);
        if (member)
            warning_visit(w, member, PATH_CHILD(at, rules[i].member), rules[i].pattern,
                          rules[i].check);
    }
    warn_of_ports(w, spec, at);
}
