#include "common/client/kube_path.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"

/* A refused path is this, a reason and a newline. */
#define REFUSED "invalid "

static void refuse(struct buf *path, const char *what, const char *segment, const char *problem)
{
    buf_clear(path);
    buf_printf(path, REFUSED "%s \"%.*s\": [%s]\n", what, (int)strcspn(segment, "\n"), segment,
               problem);
}

static void add_segment(struct buf *path, const char *what, const char *segment)
{
    if (text_after(buf_str(path), REFUSED))
        return;
    const char *problem = *segment ? name_path_segment(segment) : "may not be empty";
    if (problem) {
        refuse(path, what, segment, problem);
        return;
    }
    buf_addc(path, '/');
    buf_add_urlencoded(path, segment);
}

void kube_path(struct buf *b, const char *api_version, const char *resource, const char *ns,
               const char *name, const char *subresource)
{
    const char *slash = strchr(api_version, '/');
    buf_adds(b, slash ? "/apis" : "/api");
    if (slash) {
        cleanup_free char *group = mem_strndup(api_version, (size_t)(slash - api_version));
        add_segment(b, "group", group);
    }
    add_segment(b, "version", slash ? slash + 1 : api_version);
    if (ns && *ns) {
        add_segment(b, "resource", "namespaces");
        add_segment(b, "namespace", ns);
    }
    bool has_subresource = subresource && *subresource;
    if (resource || name || (ns && *ns))
        add_segment(b, "resource", resource ? resource : "");
    if (name || has_subresource)
        add_segment(b, "resource name", name ? name : "");
    if (has_subresource)
        add_segment(b, "subresource", subresource);
}

char *kube_path_new(const char *api_version, const char *resource, const char *ns, const char *name,
                    const char *subresource)
{
    struct buf b = {0};
    kube_path(&b, api_version, resource, ns, name, subresource);
    return buf_take(&b);
}

void kube_path_add(struct buf *path, const char *segment)
{
    add_segment(path, "path segment", segment);
}

char *kube_path_as_list(const char *object_path)
{
    if (*object_path != '/')
        return mem_strdup(object_path);
    const char *slash = strrchr(object_path, '/');
    cleanup_buf struct buf name = {0};
    for (const char *at = slash + 1; *at; at++) {
        bool is_escape = *at == '%' && hex_digit(at[1]) >= 0 && hex_digit(at[2]) >= 0;
        buf_addc(&name, (char)(is_escape ? hex_digit(at[1]) * 16 + hex_digit(at[2]) : *at));
        at += is_escape ? 2 : 0;
    }
    struct buf list = {0};
    buf_add(&list, object_path, (size_t)(slash - object_path));
    kube_query_field(&list, "metadata.name", buf_str(&name));
    return buf_take(&list);
}

void kube_query(struct buf *path, const char *name, const char *value)
{
    if (!value)
        return;
    buf_printf(path, "%c%s=", strchr(buf_str(path), '?') ? '&' : '?', name);
    buf_add_urlencoded(path, value);
}

void kube_query_field(struct buf *path, const char *field, const char *value)
{
    cleanup_buf struct buf selector = {0};
    kube_selector_add(&selector, field, "=", value);
    kube_query(path, "fieldSelector", selector.data);
}

void kube_selector_add(struct buf *selector, const char *field, const char *relation,
                       const char *value)
{
    buf_printf(selector, "%s%s%s", selector->len ? "," : "", field, relation);
    for (; *value; value++) {
        if (strchr("\\,=", *value))
            buf_addc(selector, '\\');
        buf_addc(selector, *value);
    }
}

bool kube_path_check(const char *path_and_query, struct error **err)
{
    if (*path_and_query == '/')
        return true;
    error_set(err, 400, "BadRequest", "%.*s", (int)strcspn(path_and_query, "\n"), path_and_query);
    return false;
}
