/* Paths and certificates of an Ingress that are valid, but do not do what was meant. */
#include "flow/diagnosis/examine.h"
#include "flow/client/patterns.h"
#include "flow/path/trace.h"

bool check_ingress_path(struct inquiry *inquiry, const cJSON *ingress, const cJSON *path)
{
    const cJSON *annotations = json_path(ingress, "metadata.annotations");
    const char *text = json_str_or(path, "path", "/"),
               *rewrite = json_map_str(annotations, "nginx.ingress.kubernetes.io/rewrite-target");
    const char *group = rewrite ? strrchr(rewrite, '$') : NULL;
    cleanup_json cJSON *groups = pattern_matches(text, "\\((?!\\?)");
    cJSON *finding;
    if (!field_is(ingress, "spec.ingressClassName", "nginx"))
        return false;
    if (group && strtol(group + 1, NULL, 10) > cJSON_GetArraySize(groups)) {
        finding = report(
            inquiry, ingress, STUCK, "rewrite", NULL,
            "loses the path of requests: its rewrite-target %s uses a capture group that the path %s does not have.",
            rewrite, text);
        advise(finding, "Use a path such as /PREFIX(/|$)(.*) with the rewrite-target /$2.");
    } else if (!rewrite && strpbrk(text, "*([") &&
               !json_get(annotations, "nginx.ingress.kubernetes.io/use-regex")) {
        finding = report(inquiry, ingress, STUCK, "literal-path", NULL,
                         "matches the path %s literally, not as a pattern.", text);
        advise(
            finding,
            "Use a plain path with pathType: Prefix, or the annotation nginx.ingress.kubernetes.io/use-regex.");
    } else {
        if (rewrite && !group && !field_is(path, "pathType", "Exact"))
            add_doubt(
                inquiry,
                "Ingress %s rewrites every path below %s to %s, because its rewrite-target has no capture group.",
                name_of(ingress), text, rewrite);
        return false;
    }
    mark_likely(finding);
    return true;
}

static bool has_rule_for(const cJSON *ingress, const cJSON *hosts)
{
    const cJSON *rule;
    cJSON_ArrayForEach (rule, json_path(ingress, "spec.rules")) {
        const char *host = json_str_or(rule, "host", "*");
        cleanup_free char *wildcard = mem_printf("*%s", host + strcspn(host, "."));
        if (*host == '*' || json_has_str(hosts, host) || json_has_str(hosts, wildcard))
            return true;
    }
    return !hosts || !json_path(ingress, "spec.rules");
}

static bool has_other_type(struct inquiry *inquiry, const cJSON *ingress, const char *name)
{
    const cJSON *secrets = inquiry_list(inquiry, "secrets", namespace_of(ingress),
                                        "fieldSelector=type%3Dkubernetes.io%2Ftls");
    return secrets && !find_object(secrets, name);
}

static void check_certificate(struct inquiry *inquiry, const cJSON *ingress, const char *name)
{
    bool missing;
    const cJSON *secret = inquiry_get(inquiry, "secrets", namespace_of(ingress), name, &missing);
    cleanup_free char *quoted = mem_printf("/%s\"", name);
    const cJSON *warning = inquiry_event(
        inquiry, ingress, (struct event_filter){.reasons = "Certificate", .containing = quoted});
    const char *message = json_str_or(warning, "message", "");
    cJSON *finding = NULL;
    if (missing) {
        finding = report(inquiry, ingress, STUCK, "missing-secret", "ingress-controller",
                         "has no certificate: the Secret %s does not exist.", name);
        add_candidates(inquiry, finding, ingress, "Secret", name);
    } else if (secret && warning && has_other_type(inquiry, ingress, name)) {
        finding = report(
            inquiry, ingress, STUCK, "certificate", "ingress-controller",
            "serves the default certificate: the Secret %s is not of the type kubernetes.io/tls.",
            name);
    } else if (secret &&
               event_time(warning) >= inquiry->now - inquiry_age_of_spec(inquiry, secret) &&
               !strstr(message, "it was not found")) {
        finding = report(inquiry, ingress, STUCK, "certificate", "ingress-controller",
                         "serves the default certificate: %s", message);
    }
    advise(finding, "kubectl -n %s create secret tls %s --cert=FILE --key=FILE",
           namespace_of(ingress), name);
}

void check_ingress_tls(struct inquiry *inquiry, const cJSON *ingress)
{
    const cJSON *tls, *all = json_path(ingress, "spec.tls");
    bool is_used = !cJSON_GetArraySize(all);
    cJSON_ArrayForEach (tls, all) {
        check_certificate(inquiry, ingress, json_str_or(tls, "secretName", ""));
        is_used |= has_rule_for(ingress, json_get(tls, "hosts"));
    }
    if (is_used)
        return;
    cJSON *finding =
        report(inquiry, ingress, STUCK, "certificate", NULL,
               "does not use its certificate: no host in spec.tls is the host of a rule.");
    mark_likely(finding);
    advise(finding, "Put the rules' hosts into spec.tls.hosts.");
}
