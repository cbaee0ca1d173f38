/* Programs say in many ways whom they wait for, so every word of such a line is compared with the
 * cluster's names. A Service is often called "app" or "users", which may be an ordinary word. So a
 * name without a dot, a port or a scheme counts only in a line about waiting or connecting. */
#include "tools/flow/diagnosis/mentions.h"
#include "common/client/kube_client.h"

enum { LINES_READ = 20, RECENT_MS = 60000, LOOKUPS_MAX = 16, LABELS_MAX = 3 };

/* The groups are the scheme's end, the host and the port. Parts of a path are left out. */
#define NAME                                                                                       \
    "(?:(://|@)|(?<![\\w./$-]))((?-i)[a-z][a-z\\d-]*+(?:\\.[a-z\\d][a-z\\d-]*+)*+)(?![\\w=@(])"    \
    "\\.?(?::(\\d{2,5})\\b)?"

bool is_about_waiting(const char *line)
{
    PATTERN(
        waiting,
        "\\b(a?wait(s|ing)?|retry(ing)?|trying|sleeping|connecting|quorum|(is|are|still) (down|offline)"
        "|(no|not|n't)( yet)? (answer|reply|respond|ready|up|there|reach|available|running|healthy|online|join)\\w*)\\b");
    return is_network_error(line) || pattern_test(&waiting, line);
}

bool mentions_peers(const char *text)
{
    PATTERN(peers, "\\b(quorum|majority|peers?|members|replicas|nodes)\\b");
    return pattern_test(&peers, text);
}

/* Most words with a dot name no namespace, so a refusal to read one is not reported. */
static const cJSON *find_service(const struct container *container, const char *namespace,
                                 const char *name)
{
    if (same_text(namespace, namespace_of(container->pod)))
        return find_object(inquiry_list(container->inquiry, "services", namespace, NULL), name);
    cleanup_free char *path = kube_path_new("v1", "services", namespace, name, NULL);
    return inquiry_read_optional(container->inquiry, path);
}

struct cluster_name cluster_name_of(const struct container *container, const char *host)
{
    cleanup_free char *copy = mem_strdup(host);
    const char *labels[LABELS_MAX + 1] = {0}, *home = namespace_of(container->pod);
    size_t count = 0;
    for (char *rest = copy, *label; count <= LABELS_MAX && (label = strsep(&rest, ".")) && *label &&
                                    !(count > 1 && same_text(label, "svc"));)
        labels[count++] = label;
    struct cluster_name name = {0};
    if (count == 1 || count == 2)
        name.service = find_service(container, count == 2 ? labels[1] : home, labels[0]);
    if (name.service || count < 2 || count > LABELS_MAX)
        return name;
    const cJSON *service = find_service(container, count == 2 ? home : labels[2], labels[1]);
    if (field_is(service, "spec.clusterIP", "None")) {
        name.service = service;
        snprintf(name.hostname, sizeof name.hostname, "%s", labels[0]);
    }
    return name;
}

const cJSON *stateful_set_of_name(struct inquiry *inquiry, const char *namespace, const char *name)
{
    cleanup_free char *set = pattern_find(name, "\\A(.+)-\\d{1,9}\\z");
    return set ? inquiry_get(inquiry, "statefulsets.apps", namespace, set, NULL) : NULL;
}

static bool has_occurred_before(const struct log *log, int index)
{
    for (int i = 0; i < index; i++)
        if (log->lines[i].shape == log->lines[index].shape &&
            log->lines[index].time_ms - log->lines[i].time_ms >= 1000)
            return true;
    return false;
}

char *waiting_lines(const struct container *container)
{
    const struct log *log =
        json_bool(container->status, "ready", false) ? NULL : container_log(container, false);
    int count = log && !log_ends_tolerant(log) ? log->count : 0;
    struct buf text = {0};
    for (int i = count > LINES_READ ? count - LINES_READ : 0; i < count; i++) {
        const struct log_line *line = &log->lines[i];
        if (line->kind != LINE_SUCCESS && line->kind != LINE_FRAME &&
            log->lines[count - 1].time_ms - line->time_ms <= RECENT_MS &&
            (has_occurred_before(log, i) || (i == count - 1 && is_about_waiting(line->text))))
            buf_printf(&text, "%s\n", line->text);
        else if (line->kind == LINE_SUCCESS && !has_occurred_before(log, i) &&
                 !log_repeats_later(log, i))
            text.len = 0; /* the program has come further since */
    }
    char *lines = mem_strndup(buf_str(&text), text.len);
    buf_free(&text);
    return lines;
}

/* The DNS name that a word stands for, or NULL. The caller frees it. */
static char *host_of(const struct container *container, const char *word, bool is_plain,
                     const char *line)
{
    const cJSON *pod = container->pod;
    struct cluster_name name = cluster_name_of(container, word);
    /* Programs also log their own name, to say who is speaking. */
    if (same_text(word, name_of(pod)) ||
        (same_text(name.hostname, name_of(pod)) && !is_network_error(line)) ||
        (is_plain && name.service && is_selected(pod, json_path(name.service, "spec.selector")) &&
         !(field_is(name.service, "spec.clusterIP", "None") && mentions_peers(line))))
        return NULL;
    if (name.service)
        return mem_strdup(word);
    const cJSON *set = strchr(word, '.')
                           ? NULL
                           : stateful_set_of_name(container->inquiry, namespace_of(pod), word);
    const char *service = json_str_or(set, "spec.serviceName", "");
    return *service ? mem_printf("%s.%s", word, service) : NULL;
}

static void add_names(cJSON *found, const struct container *container, const char *line,
                      struct strmap *looked_up)
{
    PATTERN(names, NAME);
    bool is_waiting = is_about_waiting(line);
    for (size_t bounds[2] = {0}; pattern_next(&names, line, strlen(line), bounds);) {
        cleanup_free char *text = mem_strndup(line + bounds[0], bounds[1] - bounds[0]);
        cleanup_json cJSON *matches = pattern_matches(text, NAME);
        const char *word = match_group(matches->child, 2), *port = match_group(matches->child, 3);
        bool is_plain = !*match_group(matches->child, 1) && !*port && !strchr(word, '.');
        /* A word with a dot or an ordinal costs a request. */
        if ((is_plain && !is_waiting) ||
            (pattern_occurs(word, "\\.|-\\d+\\z") && looked_up->count >= LOOKUPS_MAX &&
             !strmap_has(looked_up, word)))
            continue;
        if (pattern_occurs(word, "\\.|-\\d+\\z"))
            strmap_add(looked_up, word);
        cleanup_free char *host = host_of(container, word, is_plain, line);
        if (!host)
            continue;
        cJSON *address = cJSON_CreateObject();
        json_set_str(address, "host", host);
        json_set_int(address, "port", strtol(port, NULL, 10));
        cJSON_AddItemToArray(found, address);
    }
}

cJSON *mentioned_addresses(const struct container *container, const char *error)
{
    cJSON *found = cJSON_CreateArray();
    cleanup_strmap struct strmap looked_up = {0}, lines = {0};
    cleanup_free char *waiting = waiting_lines(container),
                      *text = mem_printf("%s\n%s", error, waiting);
    for (char *rest = text, *line; (line = strsep(&rest, "\n"));)
        if (strmap_add(&lines, line))
            add_names(found, container, line, &looked_up);
    return found;
}
