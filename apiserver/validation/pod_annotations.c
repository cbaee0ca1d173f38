/* The annotations of a pod or a pod template that mean something to Kubernetes. */
#include "apiserver/validation/pod_annotations.h"
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/validation/common.h"
#include "common/json/json.h"
#include "common/json/json_index.h"

#define APPARMOR_PREFIX "container.apparmor.security.beta.kubernetes.io/"
#define MIRROR          "kubernetes.io/config.mirror"

static const char *after_prefix(const char *s, const char *prefix)
{
    return strncmp(s, prefix, strlen(prefix)) != 0 ? NULL : s + strlen(prefix);
}

static bool is_deletion_cost(const char *s)
{
    char *end;
    long long n = strtoll(s, &end, 10);
    bool plain = *s == '-' || (isdigit((unsigned char)*s) && (*s != '0' || !s[1]));
    return plain && !*end && n >= INT32_MIN && n <= INT32_MAX;
}

static void check_apparmor_annotation(struct json_index *index, const cJSON *spec,
                                      const char *container, const char *profile,
                                      const struct field_path *p, struct field_errors *e)
{
    if (!json_index_find(index, json_get(spec, "containers"), "name", container) &&
        !json_index_find(index, json_get(spec, "initContainers"), "name", container) &&
        !json_index_find(index, json_get(spec, "ephemeralContainers"), "name", container))
        field_invalid_str(e, p, container, "container not found");
    if (*profile && !one_of(profile, "runtime/default,unconfined") &&
        !after_prefix(profile, "localhost/"))
        field_invalid_str(e, p, profile, "invalid AppArmor profile name: \"%s\"", profile);
}

static void check_seccomp_annotation(const char *profile, const struct field_path *p,
                                     struct field_errors *e)
{
    const char *file = after_prefix(profile, "localhost/");
    if (file)
        check_format(file, name_descending_path, p, e);
    else if (!one_of(profile, "runtime/default,docker/default,unconfined"))
        field_invalid_str(e, p, profile, "must be a valid seccomp profile");
}

void check_pod_annotations(const cJSON *pod, const struct field_path *p, struct field_errors *e)
{
    const cJSON *spec = json_get(pod, "spec");
    cleanup_json_index struct json_index index = {0};
    EACH (a, json_path(pod, "metadata.annotations")) {
        const char *key = a->string, *value = cJSON_IsString(a) ? a->valuestring : "",
                   *container = after_prefix(key, APPARMOR_PREFIX);
        if (container)
            check_apparmor_annotation(&index, spec, container, value, PATH_KEY(p, key), e);
        else if (!strcmp(key, "seccomp.security.alpha.kubernetes.io/pod") ||
                 after_prefix(key, "container.seccomp.security.alpha.kubernetes.io/"))
            check_seccomp_annotation(value, PATH_CHILD(p, key), e);
        else if (!strcmp(key, MIRROR) && !*text_of(spec, "nodeName"))
            field_invalid_str(e, PATH_KEY(p, key), value,
                              "must set spec.nodeName if mirror pod annotation is set");
        else if (!strcmp(key, "controller.kubernetes.io/pod-deletion-cost") &&
                 !is_deletion_cost(value))
            field_invalid_str(e, PATH_KEY(p, key), value, "must be a 32bit integer");
    }
}

/* What an error calls an annotation that is fixed at the pod's creation; NULL for any other. */
static const char *fixed_annotation(const char *key)
{
    if (after_prefix(key, APPARMOR_PREFIX))
        return "AppArmor annotations";
    return strcmp(key, MIRROR) == 0 ? "mirror pod annotation" : NULL;
}

void check_pod_annotations_kept(const cJSON *pod, const cJSON *old, struct field_errors *e)
{
    const struct field_path *p = PATH_ROOT("metadata.annotations");
    const cJSON *now = json_path(pod, "metadata.annotations");
    const cJSON *before = json_path(old, "metadata.annotations");
    cleanup_json_index struct json_index index = {0};
    EACH (a, before) {
        const char *what = fixed_annotation(a->string);
        if (what && !json_equal(a, json_index_get(&index, now, a->string)))
            field_forbidden(e, PATH_KEY(p, a->string), "may not remove or update %s", what);
    }
    EACH (a, now) {
        const char *what = fixed_annotation(a->string);
        if (what && !json_index_get(&index, before, a->string))
            field_forbidden(e, PATH_KEY(p, a->string), "may not add %s", what);
    }
}
