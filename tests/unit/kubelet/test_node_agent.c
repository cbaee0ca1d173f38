/* The node agent against a late answer of the API, and against a runtime that stops. */
#include <semaphore.h>
#include <unistd.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "fake_runtime.h"
#include "kubelet/kubelet.h"
#include "kubelet/node/node.h"
#include "kubelet/pool.h"
#include "tests/unit/suite.h"

static const struct {
    const char *answered, *watched, *kept;
} cases[] = {{"9", "10", "10"}, {"11", "10", "11"}};

static struct node_agent *agent;
static sem_t started, halted;

static cJSON *node_at(const char *version)
{
    cJSON *node = cJSON_CreateObject();
    json_set_str(node, "metadata.name", "n1");
    json_set_str(node, "metadata.resourceVersion", version);
    return node;
}

static _Noreturn void halt_agent(void)
{
    sem_post(&halted);
    for (;;)
        pause();
}

/* An event overtakes the answer to the registration. The request after that is never answered. */
static cJSON *overtake_answer(void *index, const char *method, const char *path, const char *type,
                              const cJSON *body, struct error **err)
{
    (void)method, (void)type, (void)body, (void)err;
    if (!same_text(path, "/api/v1/nodes"))
        halt_agent();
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

static struct fake_runtime runtime = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void start_agent(struct kubelet_api api, struct cri cri)
{
    static struct kubelet k = {.lock = PTHREAD_MUTEX_INITIALIZER,
                               .runtime_lock = PTHREAD_MUTEX_INITIALIZER};
    k.node_name = (char *)"n1";
    k.node_ip = (char *)"10.0.0.1";
    k.pool = k.workers = pool_new(1);
    k.api = api;
    k.cri = cri;
    sem_init(&started, 0, 0);
    sem_init(&halted, 0, 0);
    agent = node_agent_start(&k, &(struct node_config){.register_node = true, .runtime = "fake"},
                             &(struct node_facts){0});
    sem_post(&started);
    sem_wait(&halted);
}

START_TEST(the_later_version_of_the_node_is_kept)
{
    start_agent((struct kubelet_api){overtake_answer, ignore_event, &_i},
                (struct cri){fake_call, &runtime, 0});
    cleanup_object struct kube_object *node = node_agent_object(agent);
    ck_assert_str_eq(node->resource_version, cases[_i].kept);
}
END_TEST

static cJSON *answer_until_status(void *userdata, const char *method, const char *path,
                                  const char *type, const cJSON *body, struct error **err)
{
    (void)userdata, (void)method, (void)type, (void)body, (void)err;
    if (same_text(path, "/api/v1/nodes/n1/status"))
        halt_agent();
    return node_at("1");
}

static int64_t waited_ms;

/* It stops after it has reported that it is ready. Every other call waits for its timeout. */
static bool stopping_runtime(void *userdata, const char *method, const ProtobufCMessage *request,
                             const ProtobufCMessageDescriptor *type, int64_t timeout_ms,
                             ProtobufCMessage **answer, struct error **err)
{
    (void)userdata, (void)request;
    if (same_text(method, "RuntimeService/Status")) {
        *answer = protobuf_c_message_unpack(type, NULL, 0, (const uint8_t *)"");
        return true;
    }
    waited_ms += timeout_ms;
    error_set(err, 504, "DeadlineExceeded", "no answer");
    return false;
}

START_TEST(a_runtime_that_stops_does_not_cost_the_lease)
{
    start_agent((struct kubelet_api){answer_until_status, ignore_event, NULL},
                (struct cri){stopping_runtime, NULL, 0});
    ck_assert_int_gt(waited_ms, 0);
    ck_assert_int_le(waited_ms, 10000); /* the time between two renewals */
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("node agent");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 60);
    tcase_add_loop_test(all, the_later_version_of_the_node_is_kept, 0, (int)ARRAY_LEN(cases));
    tcase_add_test(all, a_runtime_that_stops_does_not_cost_the_lease);
    suite_add_tcase(suite, all);
    return suite_run(suite);
}
