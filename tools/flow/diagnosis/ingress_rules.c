/* Paths and certificates of an Ingress that are valid, but do not do what was meant. */
#include "tools/flow/diagnosis/examine.h"
#include "tools/flow/client/patterns.h"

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
        finding = report(inquiry, ingress, STUCK, NULL,
                         SAY("rewrite/no-group", ARG(rewrite, rewrite), ARG(path, text)));
    } else if (!rewrite && strpbrk(text, "*([") &&
               !json_get(annotations, "nginx.ingress.kubernetes.io/use-regex")) {
        finding = report(inquiry, ingress, STUCK, NULL, SAY("literal-path", ARG(path, text)));
    } else {
        if (rewrite && !group && !field_is(path, "pathType", "Exact"))
            add_doubt(inquiry, SAY("rewrite/every-path", ARG(ingress, name_of(ingress)),
                                   ARG(path, text), ARG(rewrite, rewrite)));
        return false;
    }
    cite_part(finding, ingress, path);
    fix_set(finding, ingress, path, "path", NULL);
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
                                        "?fieldSelector=type%3Dkubernetes.io%2Ftls");
    return secrets && !find_object(secrets, name);
}

static void check_certificate(struct inquiry *inquiry, const cJSON *ingress, const cJSON *tls)
{
    const char *name = json_str_or(tls, "secretName", "");
    bool missing;
    const cJSON *secret = inquiry_get(inquiry, "secrets", namespace_of(ingress), name, &missing);
    cleanup_free char *quoted = mem_printf("/%s\"", name);
    const cJSON *warning = inquiry_event(
        inquiry, ingress, (struct event_filter){.reasons = "Certificate", .containing = quoted});
    const char *message = json_str_or(warning, "message", "");
    cJSON *finding = NULL;
    if (missing) {
        finding = report(inquiry, ingress, STUCK, "ingress-controller",
                         SAY("missing-secret/certificate", ARG(name, name)));
        confirm_absent(finding, "Secret", namespace_of(ingress), name);
        add_candidates(inquiry, finding, ingress, "Secret", name);
    } else if (secret && warning && has_other_type(inquiry, ingress, name)) {
        finding = report(inquiry, ingress, STUCK, "ingress-controller",
                         SAY("certificate/type", ARG(name, name)));
        confirm_event(finding, warning);
    } else if (secret &&
               event_time(warning) >= inquiry->now - inquiry_age_of_spec(inquiry, secret) &&
               !strstr(message, "it was not found")) {
        finding = report(inquiry, ingress, STUCK, "ingress-controller",
                         SAY("certificate/refused", ARG(message, message)));
        confirm_event(finding, warning);
    }
    advise(finding, SAY("certificate/create", ARG(namespace, namespace_of(ingress)),
                        ARG(name, name), ARG(exists, secret != NULL)));
    if (secret)
        fix_set(finding, ingress, tls, "secretName", NULL);
}

void check_ingress_tls(struct inquiry *inquiry, const cJSON *ingress)
{
    const cJSON *tls, *all = json_path(ingress, "spec.tls");
    bool is_used = !cJSON_GetArraySize(all);
    cJSON_ArrayForEach (tls, all) {
        if (!has_rule_for(ingress, json_get(tls, "hosts")))
            continue;
        check_certificate(inquiry, ingress, tls);
        is_used = true;
    }
    if (is_used)
        return;
    cJSON *finding = report(inquiry, ingress, STUCK, NULL, SAY("certificate/unused"));
    cite_part(finding, ingress, all);
    fix_set(finding, ingress, all->child, "hosts", NULL);
}
