/* Helm releases. Helm keeps each revision in a Secret, whose labels have the release's name and
 * status. Its content, with the hooks that have not run, is not read. */
#include "common/base/timefmt.h"
#include "tools/flow/diagnosis/examine.h"

enum { PENDING_SECONDS = 60 };

static bool is_unfinished(const cJSON *release)
{
    return field_is(release, "metadata.labels.owner", "helm") &&
           !field_is(release, "metadata.labels.status", "deployed,superseded,uninstalled");
}

/* A hook names no release. Without the usual label, it may be any release's in its namespace. */
static bool belongs_to(const cJSON *object, const void *release)
{
    const char *hook = annotation_of(object, "helm.sh/hook"),
               *name = hook ? json_map_str(json_path(object, "metadata.labels"),
                                           "app.kubernetes.io/instance")
                            : annotation_of(object, "meta.helm.sh/release-name");
    return (!hook || !text_after(hook, "test")) &&
           (name ? field_is(release, "metadata.labels.name", name) : hook != NULL);
}

static long number_of(const cJSON *release)
{
    return strtol(json_str_or(release, "metadata.labels.version", "0"), NULL, 10);
}

static const cJSON *releases_in(struct inquiry *inquiry, const char *namespace)
{
    return inquiry_list(inquiry, "secrets", namespace, "?labelSelector=owner%3Dhelm");
}

/* The latest revision of the object's release, unless that is deployed. NULL stands for any object.
 */
static const cJSON *unfinished_release(struct inquiry *inquiry, const char *namespace,
                                       const cJSON *object)
{
    if (object && !annotation_of(object, "helm.sh/hook") &&
        !annotation_of(object, "meta.helm.sh/release-name"))
        return NULL;
    const cJSON *all = releases_in(inquiry, namespace), *release, *later;
    cJSON_ArrayForEach (release, all) {
        if (!is_unfinished(release) || (object && !belongs_to(object, release)))
            continue;
        cJSON_ArrayForEach (later, all)
            if (json_equal_at(later, release, "metadata.labels.name") &&
                number_of(later) > number_of(release))
                break;
        if (!later)
            return release;
    }
    return NULL;
}

bool is_leftover_hook(struct inquiry *inquiry, const cJSON *job)
{
    const char *hook = annotation_of(job, "helm.sh/hook");
    return hook && !text_after(hook, "test") &&
           cJSON_GetArraySize(releases_in(inquiry, namespace_of(job))) &&
           !unfinished_release(inquiry, namespace_of(job), job);
}

void follow_release(struct inquiry *inquiry, const cJSON *object)
{
    const cJSON *top = inquiry->depth == 1 ? top_owner(inquiry, object) : object;
    /* A ReplicaSet has copies of its Deployment's annotations. */
    if (*namespace_of(top) && !json_path(top, "metadata.ownerReferences"))
        examine(inquiry, unfinished_release(inquiry, namespace_of(top),
                                            json_path(top, "metadata.uid") ? top : NULL));
}

void follow_release_parts(struct inquiry *inquiry, const cJSON *release)
{
    if (is_unfinished(release))
        examine_matching(inquiry, namespace_of(release), belongs_to, release);
}

void examine_release(struct inquiry *inquiry, const cJSON *release)
{
    if (!is_unfinished(release))
        return;
    bool has_failed = field_is(release, "metadata.labels.status", "failed"),
         waits = has_reported(inquiry) || inquiry->findings->child;
    int64_t age = inquiry_age_of_spec(inquiry, release);
    /* Its objects may have recovered since Helm gave up, and Helm may still be at work. */
    enum urgency urgency = inquiry->last_stuck              ? STUCK
                           : has_failed                     ? HINT
                           : waits || age < PENDING_SECONDS ? WORKING
                                                            : STUCK;
    char ago[TIME_TEXT_MAX];
    cJSON *below = inquiry->last_stuck,
          *finding =
              report(inquiry, release, urgency, NULL,
                     SAY("release", ARG(release, json_str(release, "metadata.labels.name")),
                         ARG(status, json_str(release, "metadata.labels.status")),
                         ARG(revision, number_of(release)), ARG(namespace, namespace_of(release)),
                         ARG(waits, waits), ARG(age, time_human_duration(age, ago))));
    confirm_field(finding, release, "metadata.labels.status");
    if (!has_failed)
        assume(finding, "helm-has-stopped");
    mark_consequence(inquiry, finding, below);
}

/* A pod that Helm has given up waiting for is no longer in progress. */
cJSON *compare_with_release(struct inquiry *inquiry, const cJSON *pod, cJSON *finding)
{
    if (json_get(finding, "intended") || is_being_deleted(pod) ||
        field_is(finding, "cause", "job-failed"))
        return NULL;
    const cJSON *top = top_owner(inquiry, pod),
                *release = unfinished_release(inquiry, namespace_of(pod), top);
    bool has_failed = field_is(release, "metadata.labels.status", "failed");
    if (!release || (has_failed && inquiry_age(inquiry, pod, "metadata.creationTimestamp") <
                                       inquiry_age_of_spec(inquiry, release)))
        return NULL;
    const char *hook = annotation_of(top, "helm.sh/hook");
    add_detail(
        finding,
        SAY("release/pod", ARG(release, json_str(release, "metadata.labels.name")),
            ARG(status, json_str(release, "metadata.labels.status")), ARG(hook, hook),
            ARG(isEarly, hook && (strstr(hook, "pre-install") || strstr(hook, "pre-upgrade")))));
    if (hook && seconds_at(top, "metadata.creationTimestamp") <
                    seconds_at(release, "metadata.creationTimestamp"))
        add_detail(finding, SAY("release/old-hook", ARG(revision, number_of(release))));
    if (has_failed && field_is(finding, "state", "working")) {
        json_set_str(finding, "state", "stuck");
        assume(finding, "helm-has-waited-long-enough");
        inquiry->last_stuck = finding;
    }
    return NULL;
}
