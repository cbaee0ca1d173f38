/* The node agent learns of its Node from the watch and from the answers to its own requests. */
#include <semaphore.h>
#include <unistd.h>
#include "common/json.h"
#include "common/mem.h"
#include "common/text.h"
#include "fake_runtime.h"
#include "kubelet/kubelet.h"
#include "kubelet/node/node.h"
#include "tests/unit/suite.h"

static const struct {
    const char *answered, *watched, *kept;
} cases[] = {{"9", "10", "10"}, {"11", "10", "11"}};

static struct node_agent *agent;
static sem_t started, registered;

static cJSON *node_at(const char *version)
{
    cJSON *node = cJSON_CreateObject();
    json_set_str(node, "metadata.name", "n1");
    json_set_str(node, "metadata.resourceVersion", version);
    return node;
}

/* An event overtakes the answer to the registration. The request after that is never answered. */
static cJSON *request(void *index, const char *method, const char *path, const char *type,
                      const cJSON *body, struct error **err)
{
    (void)method, (void)type, (void)body, (void)err;
    if (!same_text(path, "/api/v1/nodes")) {
        sem_post(&registered);
        for (;;)
            pause();
    }
    sem_wait(&started);
    cleanup_object struct kube_object *watched =
        kube_object_new(node_at(cases[*(int *)index].watched));
    node_agent_changed(agent, INFORMER_ADDED, NULL, watched);
    return node_at(cases[*(int *)index].answered);
}

static void ignore_event(void *userdata, const cJSON *pod, const char *field, const char *type,
                         const char *reason, const char *message)
{
    (void)userdata, (void)pod, (void)field, (void)type, (void)reason, (void)message;
}

START_TEST(the_later_version_of_the_node_is_kept)
{
    static struct fake_runtime runtime = {.lock = PTHREAD_MUTEX_INITIALIZER};
    static struct kubelet k = {.lock = PTHREAD_MUTEX_INITIALIZER,
                               .runtime_lock = PTHREAD_MUTEX_INITIALIZER};
    k.node_name = (char *)"n1";
    k.node_ip = (char *)"10.0.0.1";
    k.api = (struct kubelet_api){request, ignore_event, &_i};
    k.cri = (struct cri){fake_call, &runtime};
    sem_init(&started, 0, 0);
    sem_init(&registered, 0, 0);
    agent = node_agent_start(&k, &(struct node_config){.register_node = true, .runtime = "fake"},
                             &(struct node_facts){0});
    sem_post(&started);
    sem_wait(&registered);
    cleanup_object struct kube_object *node = node_agent_object(agent);
    ck_assert_str_eq(node->resource_version, cases[_i].kept);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("node agent");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 60);
    tcase_add_loop_test(all, the_later_version_of_the_node_is_kept, 0, (int)ARRAY_LEN(cases));
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
