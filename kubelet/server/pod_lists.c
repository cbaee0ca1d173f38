#include "kubelet/server/pod_lists.h"
#include <string.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"
#include "kubelet/pod/pod.h"

static void add_item(struct buf *items, const cJSON *pod)
{
    if (items->len)
        buf_addc(items, ',');
    json_print(pod, items);
}

static void reply_list(struct httpd_request *r, const struct buf *items)
{
    char *text =
        mem_printf("{\"kind\":\"PodList\",\"apiVersion\":\"v1\",\"metadata\":{},\"items\":[%s]}\n",
                   buf_str(items));
    httpd_reply_take(r, 200, "application/json", text, strlen(text));
}

void pod_lists_serve_all(struct kubelet *k, struct httpd_request *r)
{
    cleanup_buf struct buf items = {0};
    struct pod **pods = pods_all(k);
    for (struct pod **p = pods; *p; p++) {
        pthread_mutex_lock(&(*p)->lock);
        cleanup_json cJSON *pod = json_dup((*p)->object->json);
        if ((*p)->is_static && (*p)->status)
            json_set(pod, "status", json_dup((*p)->status));
        pthread_mutex_unlock(&(*p)->lock);
        json_remove(pod, "kind");
        json_remove(pod, "apiVersion");
        if (!(*p)->is_static) {
            cJSON *annotations = json_ensure_object(pod, "metadata.annotations");
            json_map_set_str(annotations, "kubernetes.io/config.seen", (*p)->seen);
            json_map_set_str(annotations, "kubernetes.io/config.source", "api");
        }
        add_item(&items, pod);
    }
    pods_free_list(pods);
    reply_list(r, &items);
}

static cJSON *describe_running(const struct runtime_sandbox *sandbox,
                               const struct runtime_containers *all)
{
    cJSON *pod = cJSON_CreateObject();
    json_set_str(pod, "metadata.name", sandbox->pod_name);
    json_set_str(pod, "metadata.namespace", sandbox->pod_namespace);
    json_set_str(pod, "metadata.uid", sandbox->pod_uid);
    cJSON *containers = json_ensure_array(pod, "spec.containers");
    json_ensure_object(pod, "status");
    for (size_t i = 0; i < all->count; i++) {
        const struct runtime_container *c = &all->items[i];
        if (c->state != CONTAINER_RUNNING || !same_text(c->pod_uid, sandbox->pod_uid))
            continue;
        cJSON *container = cJSON_CreateObject();
        json_set_str(container, "name", c->name);
        json_set_str(container, "image", c->image);
        json_ensure_object(container, "resources");
        cJSON_AddItemToArray(containers, container);
    }
    return pod;
}

void pod_lists_serve_running(struct kubelet *k, struct httpd_request *r)
{
    cleanup_runtime_sandboxes struct runtime_sandboxes sandboxes = {0};
    cleanup_runtime_containers struct runtime_containers containers = {0};
    cleanup_error struct error *failure = NULL;
    if (!cri_list_sandboxes(&k->cri, NULL, &sandboxes, &failure) ||
        !cri_list_containers(&k->cri, NULL, &containers, &failure)) {
        const char *text = error_message(failure);
        httpd_reply(r, 500, "text/plain; charset=utf-8", text, strlen(text));
        return;
    }
    cleanup_buf struct buf items = {0};
    for (size_t i = 0; i < sandboxes.count; i++) {
        cleanup_json cJSON *pod = describe_running(&sandboxes.items[i], &containers);
        if (sandboxes.items[i].ready)
            add_item(&items, pod);
    }
    reply_list(r, &items);
}
