/* Whole pods against a runtime and an API server inside the test: start, restart, end, adoption. */
#include <check.h>
#include <errno.h>
#include <sched.h>
#include <stdatomic.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/http/connection.h"
#include "common/http/httpd.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/timefmt.h"
#include "fake_runtime.h"
#include "common/linux/remove_tree.h"
#include "kubelet/kubelet.h"
#include "kubelet/pod/pod.h"
#include "kubelet/server/certificate.h"
#include "kubelet/server/server.h"
#include "tests/unit/suite.h"

enum { LOOKS = 9000 }; /* a millisecond apart: less than the first back-off */

static struct fake_runtime runtime;
static struct kubelet k;
static pthread_mutex_t api_lock = PTHREAD_MUTEX_INITIALIZER;
static cJSON *stored; /* the pod in the API; NULL when deleted */
static int patches, version;
static bool api_down;
static char events[65536];
static const char *services = "{\"items\":[],\"metadata\":{}}";
static int unheard; /* so many requests are refused to the node, as by a server that does not know of the pod yet */

static void merge(cJSON *to, const cJSON *patch)
{
    const cJSON *e;
    cJSON_ArrayForEach(e, patch)
    {
        if (cJSON_IsNull(e))
            cJSON_DeleteItemFromObjectCaseSensitive(to, e->string);
        else if (cJSON_IsObject(e) && cJSON_IsObject(json_get(to, e->string)))
            merge(json_get(to, e->string), e);
        else
            json_map_set(to, e->string, json_dup(e));
    }
}

static cJSON *parse(const char *text)
{
    return json_parse(text, strlen(text), NULL);
}

static cJSON *request(void *userdata, const char *method, const char *path, const char *type, const cJSON *body,
                      struct error **err)
{
    (void)userdata, (void)type;
    cJSON *answer = NULL;
    pthread_mutex_lock(&api_lock);
    if (api_down) {
        error_setf(err, "connection refused");
    } else if (strstr(path, "/services")) {
        answer = parse(services);
    } else if (strstr(path, "/subjectaccessreviews")) {
        answer = parse("{\"status\":{\"allowed\":true}}");
    } else if (strstr(path, "/configmaps/settings") && unheard > 0) {
        unheard--;
        error_set(err, 403, "Forbidden", "no relationship found between node 'n1' and this object");
    } else if (strstr(path, "/configmaps/settings")) {
        answer = parse("{\"metadata\":{\"name\":\"settings\"},\"data\":{\"a\":\"1\"}}");
    } else if (!stored || !strstr(path, "/pods/web")) {
        error_set(err, 404, "NotFound", "not found");
    } else if (strcmp(method, "PATCH") == 0) {
        patches++;
        ck_assert_str_eq(json_str(body, "metadata.uid"), json_str(stored, "metadata.uid"));
        merge(stored, body);
        char text[32];
        snprintf(text, sizeof(text), "%d", ++version);
        json_set_str(stored, "metadata.resourceVersion", text);
        answer = json_dup(stored);
    } else if (strcmp(method, "DELETE") == 0) {
        ck_assert_int_eq(json_int(body, "gracePeriodSeconds", -1), 0);
        ck_assert_str_eq(json_str(body, "preconditions.uid"), "u1");
        answer = stored;
        stored = NULL;
    }
    pthread_mutex_unlock(&api_lock);
    return answer;
}

static void event(void *userdata, const cJSON *object, const char *field, const char *type, const char *reason,
                  const char *message)
{
    (void)userdata, (void)object;
    pthread_mutex_lock(&api_lock);
    size_t n = strlen(events);
    snprintf(events + n, sizeof(events) - n, "%s %s %s %s\n", type, reason, field ? field : "-", message);
    pthread_mutex_unlock(&api_lock);
}

static char root[64];

static void setup(void)
{
    ck_assert_int_eq(unshare(CLONE_NEWNS), 0);
    ck_assert_int_eq(mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
    ck_assert_int_eq(mount("tmpfs", "/var/log", "tmpfs", 0, NULL), 0);
    strcpy(root, "/tmp/skiff-pod-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(root));
    memset(&runtime, 0, sizeof(runtime));
    pthread_mutex_init(&runtime.lock, NULL);
    runtime.image_present = true;
    memset(&k, 0, sizeof(k));
    k.node_name = (char *)"n1";
    k.node_ip = (char *)"10.0.0.1";
    k.root_dir = root;
    k.api = (struct kubelet_api){request, event, NULL};
    k.cri = (struct cri){fake_call, &runtime, 0};
    k.pool = k.waits = k.workers = k.reports = k.pulls = pool_new(16);
    k.objects = object_cache_new(&k.api);
    k.cgroups = cgroups_new(root, "/");
    k.translate = (struct translate_node){.cluster_dns = "", .cluster_domain = "cluster.local", .resolv_conf = ""};
    k.volumes = (struct volume_node){root, &k.api, k.objects, NULL, NULL, &k.cri, NULL, false};
    k.allocatable_cpu_milli = 2000;
    k.allocatable_memory = 1 << 30;
    k.max_pods = 110;
    k.version = (char *)"1.36";
    pthread_mutex_init(&k.lock, NULL);
    pthread_mutex_init(&k.runtime_lock, NULL);
    version = 1;
}

static void forget_all(void)
{
    while (k.pod_count) {
        struct pod *p = pod_ref(k.pods[0]);
        pods_forget(p);
        pod_unref(p);
    }
    free(k.pods);
    k.pods = NULL;
}

static void teardown(void)
{
    atomic_store(&k.stopping, true);
    pool_stop(k.pool);
    forget_all();
    pool_free(k.pool);
    object_cache_free(k.objects);
    cgroups_free(k.cgroups);
    pthread_mutex_destroy(&k.lock);
    cJSON_Delete(stored);
    stored = NULL;
    remove_tree(root, NULL);
}

/* Another kubelet process: nothing of what the old one knew. */
static void restart_kubelet(void)
{
    atomic_store(&k.stopping, true);
    pool_stop(k.pool);
    forget_all();
    pool_free(k.pool);
    k.pool = k.waits = k.workers = k.reports = k.pulls = pool_new(16);
    atomic_store(&k.stopping, false);
}

static void tell(enum informer_event e)
{
    pthread_mutex_lock(&api_lock);
    struct kube_object *o = kube_object_new(json_dup(stored));
    pthread_mutex_unlock(&api_lock);
    pods_handle_event(&k, e, e == INFORMER_ADDED ? NULL : o, e == INFORMER_DELETED ? NULL : o);
    kube_object_unref(o);
}

static void create(const char *spec)
{
    cleanup_free char *text = mem_printf("{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"web\",\"namespace\":\"default\","
                                         "\"uid\":\"u1\",\"resourceVersion\":\"1\"},\"spec\":%s}", spec);
    stored = json_parse(text, strlen(text), NULL);
    ck_assert_ptr_nonnull(stored);
    tell(INFORMER_ADDED);
}

static void change(const char *path, cJSON *value)
{
    pthread_mutex_lock(&api_lock);
    json_set(stored, path, value);
    char text[32];
    snprintf(text, sizeof(text), "%d", ++version);
    json_set_str(stored, "metadata.resourceVersion", text);
    pthread_mutex_unlock(&api_lock);
}

static void delete_pod(int grace)
{
    change("metadata.deletionTimestamp", cJSON_CreateString("2026-01-01T00:00:00Z"));
    change("metadata.deletionGracePeriodSeconds", cJSON_CreateNumber(grace));
    tell(INFORMER_UPDATED);
}

static void change_runtime(void (*fn)(void))
{
    pthread_mutex_lock(&runtime.lock);
    fn();
    pthread_mutex_unlock(&runtime.lock);
    pods_relist(&k, true);
}

/* Waits until the stored pod's status has a value at a path; NULL: until the pod is gone. */
static void wait_for(const char *path, const char *want)
{
    for (int i = 0; i < LOOKS; i++) {
        pthread_mutex_lock(&api_lock);
        const char *got = path && stored ? json_str(stored, path) : NULL;
        bool ok = path ? got && strcmp(got, want) == 0 : stored == NULL;
        pthread_mutex_unlock(&api_lock);
        if (ok)
            return;
        usleep(1000);
    }
    cleanup_free char *text = stored ? json_text(json_get(stored, "status")) : mem_strdup("gone");
    ck_abort_msg("%s is not %s: %s\ncalls: %s\nevents: %s", path, want, text, runtime.calls, events);
}

/* The state of the first container's status: "running", "waiting" or "terminated" must be there. */
static void wait_state(const char *array, const char *state)
{
    for (int i = 0; i < LOOKS; i++) {
        pthread_mutex_lock(&api_lock);
        const cJSON *s = json_path(stored, array);
        bool ok = s && s->child && json_path(s->child, state);
        pthread_mutex_unlock(&api_lock);
        if (ok)
            return;
        usleep(1000);
    }
    cleanup_free char *text = json_text(json_get(stored, "status"));
    ck_abort_msg("%s is not %s: %s\ncalls: %s", array, state, text, runtime.calls);
}

static void wait_restarts(int want)
{
    int64_t got = -1;
    for (int i = 0; i < LOOKS && got != want; i++) {
        pthread_mutex_lock(&api_lock);
        const cJSON *s = json_path(stored, "status.containerStatuses");
        got = s ? json_int(s->child, "restartCount", -1) : -1;
        pthread_mutex_unlock(&api_lock);
        usleep(1000);
    }
    ck_assert_int_eq(got, want);
}

static void wait_call(const char *text)
{
    for (int i = 0; i < LOOKS; i++) {
        pthread_mutex_lock(&runtime.lock);
        bool ok = strstr(runtime.calls, text) != NULL;
        pthread_mutex_unlock(&runtime.lock);
        if (ok)
            return;
        usleep(1000);
    }
    ck_abort_msg("no call %s in: %s", text, runtime.calls);
}

static void wait_event(const char *text)
{
    for (int i = 0; i < LOOKS; i++) {
        pthread_mutex_lock(&api_lock);
        bool ok = strstr(events, text) != NULL;
        pthread_mutex_unlock(&api_lock);
        if (ok)
            return;
        usleep(1000);
    }
    ck_abort_msg("no event %s in: %s", text, events);
}

static void wait_forgotten(void)
{
    for (int i = 0; i < LOOKS; i++) {
        pthread_mutex_lock(&k.lock);
        bool ok = k.pod_count == 0;
        pthread_mutex_unlock(&k.lock);
        if (ok)
            return;
        usleep(1000);
    }
    ck_abort_msg("the kubelet still has a pod: %s", runtime.calls);
}

/* A copy of the first container's status: the next patch frees the stored one. */
static cJSON *first_status(void)
{
    pthread_mutex_lock(&api_lock);
    cJSON *s = json_dup(json_path(stored, "status.containerStatuses")->child);
    pthread_mutex_unlock(&api_lock);
    return s;
}

static int calls(const char *text)
{
    int n = 0;
    pthread_mutex_lock(&runtime.lock);
    for (const char *p = runtime.calls; (p = strstr(p, text)); p++)
        n++;
    pthread_mutex_unlock(&runtime.lock);
    return n;
}

static void settle(void)
{
    usleep(150000);
}

#define SIMPLE "{\"containers\":[{\"name\":\"app\",\"image\":\"i:1\"}]}"

START_TEST(starts_and_reports)
{
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    wait_for("status.phase", "Running");
    wait_for("status.podIP", "10.244.0.5");
    ck_assert_str_eq(runtime.calls, "RunPodSandbox Create(app) Start(app) ");
    settle();
    ck_assert_int_le(patches, 2); /* no status is sent twice */
    wait_event("Normal Pulled spec.containers{app} Container image \"i:1\" already present on machine");
    wait_event("Normal Created spec.containers{app} Created container: app");
    wait_event("Normal Started spec.containers{app} Started container app");
}
END_TEST

static void app_fails(void)
{
    fake_exit(&runtime, fake_newest(&runtime, "app"), 7);
}
static void app_succeeds(void)
{
    fake_exit(&runtime, fake_newest(&runtime, "app"), 0);
}

START_TEST(restarts_with_backoff)
{
    create(SIMPLE);
    wait_call("Start(app)");
    wait_state("status.containerStatuses", "state.running");
    change_runtime(app_fails);
    wait_call("Start(app) Create(app) Start(app)"); /* at once for the first time */
    wait_state("status.containerStatuses", "lastState.terminated");
    wait_state("status.containerStatuses", "state.running");
    wait_restarts(1);
    change_runtime(app_fails);
    wait_state("status.containerStatuses", "state.waiting");
    cleanup_json cJSON *s = first_status();
    ck_assert_str_eq(json_str(s, "state.waiting.reason"), "CrashLoopBackOff");
    ck_assert_str_eq(json_str(s, "state.waiting.message"),
                     "back-off 10s restarting failed container=app pod=web_default(u1)");
    ck_assert_int_eq(json_int(s, "lastState.terminated.exitCode", -1), 7);
    settle();
    ck_assert_int_eq(calls("Start(app)"), 2);
    ck_assert_str_eq(json_str(stored, "status.phase"), "Running");
}
END_TEST

static void app_fails_before_the_clock_is_set_back(void)
{
    app_fails();
    for (size_t i = 0; i < ARRAY_LEN(runtime.containers); i++)
        runtime.containers[i].created += INT64_C(3600) * 1000000000;
}

START_TEST(a_container_with_an_earlier_time_is_still_the_newer_one)
{
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    change_runtime(app_fails_before_the_clock_is_set_back);
    wait_restarts(1);
    wait_state("status.containerStatuses", "state.running");
    settle();
    ck_assert_int_eq(calls("Start(app)"), 2);
}
END_TEST

static void expect_few_starts(void)
{
    wait_event("Error: exec: \"/no/such\": stat /no/such: no such file or directory");
    for (int i = 0; i < 50; i++) { /* whatever wakes the pod */
        pods_wake_all(&k);
        usleep(2000);
    }
    ck_assert_int_le(calls("Start("), 2);
}

START_TEST(waits_after_a_start_that_fails)
{
    runtime.fail_start = true;
    create(SIMPLE);
    expect_few_starts();
}
END_TEST

START_TEST(waits_after_an_init_container_that_cannot_start)
{
    runtime.fail_start = true;
    create("{\"initContainers\":[{\"name\":\"one\",\"image\":\"i\"}],\"containers\":[{\"name\":\"app\",\"image\":\"i:1\"}]}");
    expect_few_starts();
}
END_TEST

/* The end of an evicted pod is the same for the kubelet that comes after; its containers may have ended well. */
START_TEST(stays_failed_for_the_next_kubelet)
{
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    {
        cleanup_pod struct pod *p = pods_find_uid(&k, "u1");
        ck_assert(pod_evict(p, "The node was low on resource: memory.", 0));
    }
    wait_for("status.phase", "Failed");
    wait_call("StopPodSandbox");
    settle();
    pthread_mutex_lock(&runtime.lock);
    fake_newest(&runtime, "app")->exit_code = 0;
    pthread_mutex_unlock(&runtime.lock);
    restart_kubelet();
    tell(INFORMER_ADDED);
    settle();
    wait_for("status.phase", "Failed");
    wait_for("status.reason", "Evicted");
    wait_for("status.message", "The node was low on resource: memory.");
}
END_TEST

START_TEST(knows_the_services_that_were_there_before_it)
{
    kube_object_unref(object_cache_get(k.objects, "services", "default", NULL, 0, NULL)); /* for another pod */
    for (int64_t now = time_monotonic_ms(); time_monotonic_ms() == now;)
        ;
    services = "{\"metadata\":{},\"items\":[{\"metadata\":{\"name\":\"db\"},\"spec\":{\"clusterIP\":\"10.96.0.7\",\"ports\":[{\"port\":5432}]}}]}";
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    ck_assert_msg(strstr(runtime.env, "DB_SERVICE_HOST=10.96.0.7 ") != NULL, "%s", runtime.env);
}
END_TEST

START_TEST(is_patient_with_a_server_that_has_not_heard_of_it)
{
    unheard = 3;
    create("{\"volumes\":[{\"name\":\"s\",\"configMap\":{\"name\":\"settings\"}}],\"containers\":[{\"name\":\"app\",\"image\":\"i:1\","
           "\"volumeMounts\":[{\"name\":\"s\",\"mountPath\":\"/s\"}]}]}");
    wait_state("status.containerStatuses", "state.running");
    ck_assert_ptr_null(strstr(events, "FailedMount"));
}
END_TEST

START_TEST(has_a_name_that_is_too_long)
{
    create("{\"hostname\":\"a-name-that-is-quite-long-but-good\",\"subdomain\":\"another-name-as-long\",\"setHostnameAsFQDN\":true,"
           "\"containers\":[{\"name\":\"app\",\"image\":\"i:1\"}]}");
    wait_event("Failed to create pod sandbox: Failed to construct FQDN from pod hostname and cluster domain, FQDN "
               "a-name-that-is-quite-long-but-good.another-name-as-long.default.svc.cluster.local is too long (64 characters is the max, "
               "81 characters requested)");
    ck_assert_int_eq(calls("Run"), 0);
}
END_TEST

static void set_true(void *flag)
{
    atomic_store((atomic_bool *)flag, true);
}

START_TEST(serves_many_followers_and_goes_on)
{
    enum { FOLLOWERS = 24, TIMEOUT_MS = 10000 }; /* more than its pool has threads */
    cleanup_free char *log = mem_printf("%s/log", root);
    ck_assert(buf_write_file_atomic(log, "", 0, 0644, NULL));
    runtime.log = log;
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    struct error *err = NULL;
    struct httpd *server = server_start(&k, &(struct server_options){.address = "127.0.0.1", .anonymous = true}, &err);
    ck_assert_msg(server != NULL, "%s", error_message(err));
    cleanup_free char *url = mem_printf("http://127.0.0.1:%d", httpd_port(server));
    static const char request_text[] = "GET /containerLogs/default/web/app?follow=true HTTP/1.1\r\nHost: n1\r\n\r\n";
    struct connection *followers[FOLLOWERS];
    for (int i = 0; i < FOLLOWERS; i++) {
        followers[i] = connection_open(url, NULL, TIMEOUT_MS, -1, &err);
        ck_assert_msg(followers[i] != NULL, "%s", error_message(err));
        ck_assert_int_eq(connection_write(followers[i], request_text, sizeof(request_text) - 1), sizeof(request_text) - 1);
    }
    for (int i = 0; i < FOLLOWERS; i++) {
        char answer[16] = "";
        while (connection_read(followers[i], answer, 15) == 0)
            ck_assert_int_eq(connection_wait(followers[i], CONNECTION_READ, time_monotonic_ms() + TIMEOUT_MS, -1), CONNECTION_READY);
        ck_assert_str_eq(answer, "HTTP/1.1 200 OK");
    }
    atomic_bool ran = false;
    pool_run(k.pool, set_true, &ran);
    for (int i = 0; i < LOOKS && !atomic_load(&ran); i++)
        usleep(1000);
    ck_assert(atomic_load(&ran));
    for (int i = 0; i < FOLLOWERS; i++)
        connection_close(followers[i]);
    httpd_stop(server);
}
END_TEST

START_TEST(says_that_a_shell_runs)
{
    create("{\"containers\":[{\"name\":\"app\",\"image\":\"i\",\"stdin\":true,\"tty\":true}]}");
    wait_for("status.phase", "Running");
}
END_TEST

static void refuse_stream(struct httpd_request *r, void *userdata)
{
    (void)userdata;
    httpd_reply(r, 418, "text/plain", httpd_path(r), strlen(httpd_path(r)));
}

/* containerd with enable_tls_streaming signs its certificate itself. */
START_TEST(execs_in_a_runtime_that_streams_over_tls)
{
    enum { TIMEOUT_MS = 10000 };
    cleanup_free char *cert = NULL, *key = NULL;
    struct error *err = NULL;
    ck_assert_msg(certificate_ensure(root, "runtime", "127.0.0.1", time_now_seconds(), &cert, &key, &err), "%s", error_message(err));
    struct httpd_options o = {.address = "127.0.0.1:0", .cert_file = cert, .key_file = key, .threads = 1, .handler = refuse_stream};
    struct httpd *streaming = httpd_start(&o, &err);
    struct httpd *server = server_start(&k, &(struct server_options){.address = "127.0.0.1", .anonymous = true}, &err);
    ck_assert_msg(streaming && server, "%s", error_message(err));
    cleanup_free char *url = mem_printf("https://127.0.0.1:%d/exec/token", httpd_port(streaming));
    cleanup_free char *own = mem_printf("http://127.0.0.1:%d", httpd_port(server));
    runtime.stream_url = url;
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    struct connection *c = connection_open(own, NULL, TIMEOUT_MS, -1, &err);
    ck_assert_msg(c != NULL, "%s", error_message(err));
    static const char text[] = "POST /exec/default/web/app?command=sh&output=1 HTTP/1.1\r\nHost: n1\r\nConnection: Upgrade\r\n"
                               "Upgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: v4.channel.k8s.io\r\nContent-Length: 0\r\n\r\n";
    ck_assert_int_eq(connection_write(c, text, sizeof(text) - 1), sizeof(text) - 1);
    char answer[13] = "";
    while (connection_read(c, answer, 12) == 0)
        ck_assert_int_eq(connection_wait(c, CONNECTION_READ, time_monotonic_ms() + TIMEOUT_MS, -1), CONNECTION_READY);
    ck_assert_str_eq(answer, "HTTP/1.1 418");
    connection_close(c);
    httpd_stop(server);
    httpd_stop(streaming);
}
END_TEST

START_TEST(ends_by_itself)
{
    create("{\"restartPolicy\":\"Never\",\"containers\":[{\"name\":\"app\",\"image\":\"i:1\"}]}");
    wait_call("Start(app)");
    wait_state("status.containerStatuses", "state.running");
    change_runtime(app_succeeds);
    wait_for("status.phase", "Succeeded");
    wait_call("StopPodSandbox");
    settle();
    ck_assert_int_eq(calls("Start(app)"), 1);
    ck_assert_int_eq(calls("Remove"), 0); /* its logs stay until it is deleted */
    delete_pod(30);
    wait_for(NULL, NULL);
    ck_assert_int_eq(calls("Remove(app)"), 1);
    ck_assert_int_eq(calls("RemovePodSandbox"), 1);
}
END_TEST

START_TEST(is_deleted_with_grace)
{
    create("{\"containers\":[{\"name\":\"app\",\"image\":\"i:1\",\"lifecycle\":{\"preStop\":{\"exec\":{\"command\":[\"goodbye\"]}}}}]}");
    wait_state("status.containerStatuses", "state.running");
    delete_pod(20);
    wait_for(NULL, NULL);
    ck_assert_ptr_nonnull(strstr(runtime.calls, "Exec(app,goodbye) Stop(app,20) StopPodSandbox Remove(app) RemovePodSandbox "));
    wait_event("Normal Killing spec.containers{app} Stopping container app");
    cleanup_free char *dir = mem_printf("%s/pods/u1", root);
    ck_assert_int_ne(access(dir, F_OK), 0);
    ck_assert_int_ne(access("/var/log/pods/default_web_u1", F_OK), 0);
}
END_TEST

START_TEST(is_deleted_by_force_meanwhile)
{
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    pthread_mutex_lock(&runtime.lock);
    runtime.stop_ignored = true; /* it does not end by itself */
    pthread_mutex_unlock(&runtime.lock);
    delete_pod(300);
    wait_call("Stop(app,300)");
    pthread_mutex_lock(&runtime.lock);
    runtime.stop_ignored = false;
    pthread_mutex_unlock(&runtime.lock);
    tell(INFORMER_DELETED); /* --force --grace-period=0 */
    wait_call("RemovePodSandbox");
    wait_forgotten();
    ck_assert_ptr_nonnull(stored); /* there was nothing to delete any more */
}
END_TEST

START_TEST(initializes_in_order)
{
    create("{\"initContainers\":[{\"name\":\"one\",\"image\":\"i\"},{\"name\":\"side\",\"image\":\"i\",\"restartPolicy\":\"Always\"},"
           "{\"name\":\"two\",\"image\":\"i\"}],\"containers\":[{\"name\":\"app\",\"image\":\"i\"}]}");
    wait_state("status.initContainerStatuses", "state.running");
    settle();
    ck_assert_int_eq(calls("Create("), 1);
    pthread_mutex_lock(&runtime.lock);
    fake_exit(&runtime, fake_newest(&runtime, "one"), 0);
    pthread_mutex_unlock(&runtime.lock);
    pods_relist(&k, true);
    wait_call("Start(side) Create(two) Start(two)");
    settle();
    ck_assert_int_eq(calls("Create(app)"), 0);
    pthread_mutex_lock(&runtime.lock);
    fake_exit(&runtime, fake_newest(&runtime, "two"), 0);
    pthread_mutex_unlock(&runtime.lock);
    pods_relist(&k, true);
    wait_state("status.containerStatuses", "state.running");
    /* The sidecar outlives the others at the end. */
    delete_pod(10);
    wait_for(NULL, NULL);
    const char *app = strstr(runtime.calls, "Stop(app"), *side = strstr(runtime.calls, "Stop(side");
    ck_assert(app && side && app < side);
}
END_TEST

/* Hooks run at once, beside one another; TERM comes in turn, and without a turn when the time is over. */
START_TEST(stops_sidecars_in_turn)
{
    create("{\"initContainers\":["
           "{\"name\":\"one\",\"image\":\"i\",\"restartPolicy\":\"Always\","
           "\"lifecycle\":{\"preStop\":{\"exec\":{\"command\":[\"bye\"]}}}},"
           "{\"name\":\"two\",\"image\":\"i\",\"restartPolicy\":\"Always\"}],"
           "\"containers\":[{\"name\":\"app\",\"image\":\"i\"}]}");
    wait_state("status.containerStatuses", "state.running");
    pthread_mutex_lock(&runtime.lock);
    runtime.stop_ignored = true;
    pthread_mutex_unlock(&runtime.lock);
    int64_t deleted = time_monotonic_ms();
    delete_pod(300);
    wait_call("Stop(app,300)");
    wait_call("Exec(one,bye)");
    wait_event("Normal Killing spec.initContainers{two} Stopping container two");
    settle();
    ck_assert_int_eq(calls("Stop(one") + calls("Stop(two"), 0);
    pthread_mutex_lock(&runtime.lock);
    fake_exit(&runtime, fake_newest(&runtime, "app"), 0);
    pthread_mutex_unlock(&runtime.lock);
    pods_relist(&k, true);
    wait_call("Stop(two,");
    int left = atoi(strstr(runtime.calls, "Stop(two,") + strlen("Stop(two,"));
    ck_assert_int_le(left, 300);
    ck_assert_int_ge(left, 300 - (time_monotonic_ms() - deleted) / 1000);
    settle();
    ck_assert_int_eq(calls("Stop(one"), 0);
    /* Less time: all at once, each with its moment for TERM; no hook again. */
    delete_pod(1);
    wait_call("Stop(one,2)");
    pthread_mutex_lock(&runtime.lock);
    runtime.stop_ignored = false;
    fake_exit(&runtime, fake_newest(&runtime, "one"), 0);
    fake_exit(&runtime, fake_newest(&runtime, "two"), 0);
    pthread_mutex_unlock(&runtime.lock);
    pods_relist(&k, true);
    wait_for(NULL, NULL);
    ck_assert_int_eq(calls("Exec("), 1);
}
END_TEST

START_TEST(fails_in_initialization)
{
    create("{\"restartPolicy\":\"Never\",\"initContainers\":[{\"name\":\"one\",\"image\":\"i\"}],\"containers\":[{\"name\":\"app\",\"image\":\"i\"}]}");
    wait_state("status.initContainerStatuses", "state.running");
    pthread_mutex_lock(&runtime.lock);
    fake_exit(&runtime, fake_newest(&runtime, "one"), 1);
    pthread_mutex_unlock(&runtime.lock);
    pods_relist(&k, true);
    wait_for("status.phase", "Failed");
    settle();
    ck_assert_int_eq(calls("Create(app)"), 0);
}
END_TEST

/* The first container's "ready" as the API has it; false before there is a status. */
static bool stored_ready(void)
{
    pthread_mutex_lock(&api_lock);
    const cJSON *statuses = json_path(stored, "status.containerStatuses");
    bool ready = statuses && json_bool(statuses->child, "ready", false);
    pthread_mutex_unlock(&api_lock);
    return ready;
}

static void fail_first_probe(struct httpd_request *r, void *count)
{
    httpd_reply(r, atomic_fetch_add((atomic_int *)count, 1) ? 200 : 503, "text/plain", "", 0);
}

START_TEST(becomes_ready_before_its_second_period)
{
    static atomic_int probes;
    struct httpd_options o = {.address = "127.0.0.1:0", .threads = 1, .handler = fail_first_probe, .userdata = &probes};
    struct httpd *server = httpd_start(&o, NULL);
    cleanup_free char *spec = mem_printf("{\"containers\":[{\"name\":\"app\",\"image\":\"i:1\",\"readinessProbe\":{\"periodSeconds\":600,"
                                         "\"timeoutSeconds\":30,\"httpGet\":{\"host\":\"127.0.0.1\",\"port\":%d}}}]}", httpd_port(server));
    create(spec);
    for (int i = 0; i < LOOKS && !stored_ready(); i++)
        usleep(1000);
    ck_assert(stored_ready());
    settle();
    ck_assert_int_eq(atomic_load(&probes), 2);
    httpd_stop(server);
}
END_TEST

START_TEST(is_adopted_after_a_restart)
{
    create("{\"containers\":[{\"name\":\"app\",\"image\":\"i:1\",\"readinessProbe\":{\"exec\":{\"command\":[\"true\"]},\"periodSeconds\":1}}]}");
    wait_call("Exec(app,true)");
    for (int i = 0; i < LOOKS && !stored_ready(); i++)
        usleep(1000);
    ck_assert(stored_ready());
    restart_kubelet();
    int before = patches;
    /* A field that a newer API server would default: no reason to start anything anew. */
    pthread_mutex_lock(&api_lock);
    json_set_str(json_path(stored, "spec.containers")->child, "terminationMessagePolicy", "File");
    pthread_mutex_unlock(&api_lock);
    tell(INFORMER_ADDED);
    settle();
    ck_assert_int_eq(calls("Start(app)"), 1);
    ck_assert_int_eq(calls("Stop"), 0);
    ck_assert_int_eq(patches, before); /* and it was ready all the time */
    /* Another image is one. */
    pthread_mutex_lock(&api_lock);
    json_set_str(json_path(stored, "spec.containers")->child, "image", "i:2");
    pthread_mutex_unlock(&api_lock);
    change("metadata.generation", cJSON_CreateNumber(2));
    tell(INFORMER_UPDATED);
    wait_call("Stop(app,30) Create(app) Start(app)");
    wait_event("Container app definition changed, will be restarted");
}
END_TEST

static void lose_sandbox(void)
{
    runtime.sandboxes[0].ready = false;
}

START_TEST(gets_a_new_sandbox)
{
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    change_runtime(lose_sandbox);
    wait_call("StopPodSandbox RunPodSandbox Create(app) Start(app)");
    wait_state("status.containerStatuses", "state.running");
    ck_assert_int_eq(runtime.sandboxes[1].attempt, 1);
    wait_event("Normal SandboxChanged - Pod sandbox changed, it will be killed and re-created.");
    wait_restarts(1);
}
END_TEST

static void lose_power(void)
{
    runtime.sandboxes[0].ready = false;
    runtime.containers[0].state = CONTAINER_CREATED; /* that it was started had not been written down */
    runtime.containers[0].started = 0;
}

START_TEST(comes_back_after_a_power_loss)
{
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    change_runtime(lose_power);
    wait_call("StopPodSandbox RunPodSandbox Create(app) Start(app)");
    wait_state("status.containerStatuses", "state.running");
    wait_restarts(1);
}
END_TEST

START_TEST(survives_failures_around_it)
{
    runtime.fail_sandbox = true;
    create(SIMPLE);
    wait_call("RunPodSandbox RunPodSandbox"); /* tried again */
    wait_for("status.phase", "Pending");
    wait_event("Warning FailedCreatePodSandBox - Failed to create pod sandbox: rpc error: code = Unknown desc = no network");
    pthread_mutex_lock(&runtime.lock);
    runtime.fail_sandbox = false;
    pthread_mutex_unlock(&runtime.lock);
    wait_state("status.containerStatuses", "state.running");
    /* Without the API the container is started again all the same; what happened is told later. */
    pthread_mutex_lock(&api_lock);
    api_down = true;
    pthread_mutex_unlock(&api_lock);
    change_runtime(app_fails);
    wait_call("Start(app) Create(app) Start(app)");
    pthread_mutex_lock(&api_lock);
    api_down = false;
    pthread_mutex_unlock(&api_lock);
    wait_state("status.containerStatuses", "lastState.terminated");
}
END_TEST

START_TEST(waits_for_its_image)
{
    runtime.image_present = false;
    create(SIMPLE);
    wait_call("Pull(i:1)");
    wait_state("status.containerStatuses", "state.waiting");
    wait_event("ImagePullBackOff");
    wait_event("Normal Pulling spec.containers{app} Pulling image \"i:1\"");
    wait_event("Warning Failed spec.containers{app} Error: ErrImagePull");
    wait_event("Normal BackOff spec.containers{app} Back-off pulling image \"i:1\"");
    wait_state("status.containerStatuses", "state.waiting");
    ck_assert_int_eq(calls("Pull"), 1);
    ck_assert_int_eq(calls("Create"), 0);
}
END_TEST

/* --- a volume that is an image --- */

#define WITH_IMAGE                                                                                                       \
    "{\"volumes\":[{\"name\":\"v\",\"image\":{\"reference\":\"data:1\",\"pullPolicy\":\"Never\"}}],\"containers\":["           \
    "{\"name\":\"app\",\"image\":\"i:1\",\"volumeMounts\":[{\"name\":\"v\",\"mountPath\":\"/v\"}]},"                          \
    "{\"name\":\"other\",\"image\":\"i:1\"}]}"
#define KEY "volume-u1-v"

/* Folders with a file each: 0, 1, ... */
static char *make_layers(int count)
{
    struct buf all = {0};
    for (int i = 0; i < count; i++) {
        cleanup_free char *dir = mem_printf("%s/a-folder-whose-name-is-as-long-as-those-that-containerd-gives-to-layers/%d", root, i);
        cleanup_free char *file = mem_printf("%s/%d", dir, i);
        ck_assert(make_directories(dir, 0755, NULL) && buf_write_file_atomic(file, "x", 1, 0644, NULL));
        buf_printf(&all, "%s%s", i ? ":" : "", dir);
    }
    return buf_take(&all);
}

static char *in_volume(const char *file)
{
    return mem_printf("%s/pods/u1/volumes/kubernetes.io~image/v/%s", root, file);
}

static bool is_there(const char *file)
{
    cleanup_free char *path = in_volume(file);
    return access(path, F_OK) == 0;
}

static void lose_image_and_fail(void)
{
    runtime.image_present = false;
    app_fails();
}

START_TEST(alternates_a_failed_pull_with_its_crash_backoff)
{
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    change_runtime(lose_image_and_fail);
    wait_event("Error: ImagePullBackOff");
    settle();
    cleanup_pod struct pod *p = pods_find_uid(&k, "u1");
    pthread_mutex_lock(&p->lock); /* as after some turns */
    p->states[0].restart_backoff.delay_ms = 80000;
    p->states[0].turn_ms -= 10000;
    p->states[0].image.failed_ms -= 10000;
    pthread_mutex_unlock(&p->lock);
    pod_wake(p);
    wait_event("Back-off restarting failed container app");
    ck_assert_int_eq(calls("Pull"), 1);
    settle();
    pthread_mutex_lock(&p->lock);
    p->states[0].restart_backoff.delay_ms = 1;
    pthread_mutex_unlock(&p->lock);
    pod_wake(p);
    wait_call("Pull(i:1) Pull(i:1)");
}
END_TEST

START_TEST(reports_the_user_of_a_container)
{
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    cleanup_json cJSON *status = first_status(), *user = parse("{\"linux\":{\"uid\":0,\"gid\":5,\"supplementalGroups\":[5,7]}}");
    ck_assert(json_equal(json_get(status, "user"), user));
}
END_TEST

static atomic_int missing_secrets;

static void delete_at_missing_secret(void *userdata, const cJSON *object, const char *field, const char *type, const char *reason,
                                     const char *message)
{
    (void)userdata, (void)object, (void)field, (void)type, (void)message;
    if (strcmp(reason, "FailedToRetrieveImagePullSecret") == 0 && missing_secrets++ == 0)
        delete_pod(30);
}

START_TEST(reads_no_more_pull_secrets_when_it_is_deleted)
{
    enum { SECRETS = 1000 };
    cleanup_json cJSON *spec = parse(SIMPLE);
    for (int i = 0; i < SECRETS; i++)
        cJSON_AddItemToArray(json_ensure_array(spec, "imagePullSecrets"), parse("{\"name\":\"missing\"}"));
    cleanup_free char *text = json_text(spec);
    runtime.image_present = _i;
    k.api.event = delete_at_missing_secret;
    create(text);
    wait_for(NULL, NULL);
    ck_assert_int_lt(missing_secrets, SECRETS);
    ck_assert_int_eq(calls("Pull"), 0);
}
END_TEST

START_TEST(shows_an_image)
{
    cleanup_free char *layers = make_layers(1), *inside = in_volume("new"), *mounted = in_volume("");
    runtime.layers = layers;
    create(WITH_IMAGE);
    wait_call("View(" KEY ") Create(app) Start(app) Create(other)");
    ck_assert(is_there("0"));
    ck_assert(mkdir(inside, 0755) != 0 && errno == EROFS);
    char **used = image_volumes_in_use(&k.volumes);
    ck_assert_str_eq(used[0], "sha256:1"); /* garbage collection leaves it alone */
    ck_assert_ptr_null(used[1]);
    free(used[0]);
    free(used);
    /* Another kubelet finds it as it is ... */
    wait_state("status.containerStatuses", "state.running");
    restart_kubelet();
    tell(INFORMER_ADDED);
    change_runtime(app_fails);
    wait_call("Start(other) Create(app) Start(app)");
    ck_assert_int_eq(calls("View"), 1);
    /* ... unless the node was off. */
    restart_kubelet();
    mounted[strlen(mounted) - 1] = '\0';
    ck_assert_int_eq(umount2(mounted, MNT_DETACH), 0);
    tell(INFORMER_ADDED);
    change_runtime(app_fails);
    wait_call("RemoveView(" KEY ") View(" KEY ") Create(app)");
    ck_assert(is_there("0"));
    delete_pod(1);
    wait_for(NULL, NULL);
    ck_assert_str_eq(runtime.snapshot, "");
    ck_assert(access(mounted, F_OK) != 0 && access(layers, F_OK) == 0);
}
END_TEST

/* As with CRI-O: the runtime mounts the image, and has no snapshots to offer. */
START_TEST(has_the_runtime_mount_an_image)
{
    k.volumes.runtime_mounts_images = true;
    k.runtime_name = (char *)"cri-o";
    create("{\"volumes\":[{\"name\":\"v\",\"image\":{\"reference\":\"data:1\",\"pullPolicy\":\"Never\"}}],\"containers\":["
           "{\"name\":\"app\",\"image\":\"i:1\",\"volumeMounts\":[{\"name\":\"v\",\"mountPath\":\"/v\",\"subPath\":\"sub\"}]}]}");
    wait_call("Start(app)");
    ck_assert_str_eq(runtime.mounted, "sha256:1/sub at /v");
    char **used = image_volumes_in_use(&k.volumes);
    ck_assert_str_eq(used[0], "sha256:1");
    free(used[0]);
    free(used);
    delete_pod(1);
    wait_for(NULL, NULL);
    ck_assert_int_eq(calls("View") + calls("RemoveView"), 0);
}
END_TEST

START_TEST(gives_the_runtime_no_subpath_that_leaves_an_image)
{
    k.volumes.runtime_mounts_images = true;
    k.runtime_name = (char *)"cri-o";
    create("{\"volumes\":[{\"name\":\"v\",\"image\":{\"reference\":\"data:1\",\"pullPolicy\":\"Never\"}}],\"containers\":["
           "{\"name\":\"app\",\"image\":\"i:1\",\"env\":[{\"name\":\"UP\",\"value\":\"..\"}],"
           "\"volumeMounts\":[{\"name\":\"v\",\"mountPath\":\"/v\",\"subPathExpr\":\"$(UP)/etc\"}]}]}");
    wait_event("unable to provision SubPath `../etc`: must not contain '..'");
    ck_assert_int_eq(calls("Create(app)"), 0);
}
END_TEST

START_TEST(cannot_make_itself_critical_by_an_annotation)
{
    stored = parse("{\"metadata\":{\"name\":\"web\",\"namespace\":\"default\",\"uid\":\"u1\",\"resourceVersion\":\"1\","
                   "\"annotations\":{\"kubernetes.io/config.source\":\"file\"}},\"spec\":" SIMPLE "}");
    for (int i = 0; i < 2; i++) {
        change("metadata.generation", cJSON_CreateNumber(i + 1));
        tell(i ? INFORMER_UPDATED : INFORMER_ADDED);
        wait_for("status.phase", "Running"); /* the answers to its status patches have the annotation too */
        cleanup_pod struct pod *p = pods_find(&k, "default", "web");
        pthread_mutex_lock(&p->lock);
        bool is_critical = pod_is_critical(p->object->json);
        pthread_mutex_unlock(&p->lock);
        ck_assert(!is_critical);
    }
}
END_TEST

START_TEST(does_not_ask_for_an_optional_object_with_an_impossible_name)
{
    create("{\"volumes\":[{\"name\":\"v\",\"configMap\":{\"name\":\"settings/..\",\"optional\":true}}],\"containers\":["
           "{\"name\":\"app\",\"image\":\"i:1\",\"volumeMounts\":[{\"name\":\"v\",\"mountPath\":\"/v\"}]}]}");
    wait_call("Start(app)");
    cleanup_free char *key = mem_printf("%s/pods/u1/volumes/kubernetes.io~configmap/v/a", root);
    ck_assert_int_ne(access(key, F_OK), 0);
}
END_TEST

START_TEST(leaves_no_image_behind)
{
    cleanup_free char *layers = make_layers(1), *dir = mem_printf("%s/pods/u1", root);
    runtime.layers = layers;
    create(WITH_IMAGE);
    wait_state("status.containerStatuses", "state.running");
    restart_kubelet(); /* and the pod was deleted meanwhile */
    pods_relist(&k, true);
    wait_call("RemovePodSandbox");
    pods_collect_garbage(&k);
    ck_assert_str_eq(runtime.snapshot, "");
    ck_assert(access(dir, F_OK) != 0);
}
END_TEST

START_TEST(shows_an_image_of_many_layers)
{
    cleanup_buf struct buf known = {0};
    ck_assert(buf_read_file(&known, "/proc/filesystems", NULL));
    if (!strstr(buf_str(&known), "overlay"))
        return;
    cleanup_free char *layers = make_layers(60);
    runtime.layers = layers;
    create(WITH_IMAGE);
    wait_call("Start(app)");
    ck_assert(is_there("0") && is_there("59"));
}
END_TEST

START_TEST(waits_for_the_image_of_a_volume)
{
    cleanup_free char *layers = make_layers(1);
    runtime.layers = layers;
    runtime.absent = "data:1";
    create(WITH_IMAGE);
    wait_call("Start(other)");
    wait_state("status.containerStatuses", "state.waiting.message");
    cleanup_json cJSON *s = first_status();
    ck_assert_str_eq(json_str(s, "state.waiting.reason"), "ErrImageNeverPull");
    ck_assert_str_eq(json_str(s, "state.waiting.message"),
                     "Container image \"data:1\" is not present with pull policy of Never");
    wait_event("Warning ErrImageNeverPull - Container image \"data:1\" is not present with pull policy of Never");
    wait_event("Warning Failed spec.containers{app} Error: ErrImageNeverPull");
    runtime.absent = NULL;
    change("metadata.labels.look", cJSON_CreateString("again"));
    tell(INFORMER_UPDATED);
    wait_call("Start(app)");
    wait_event("Normal Pulled - Container image \"data:1\" already present on machine");
}
END_TEST

START_TEST(says_what_to_do_without_a_registry)
{
    runtime.absent = "shop:2";
    runtime.pull_error = "dial tcp: lookup registry-1.docker.io on [::1]:53: connection refused";
    create("{\"containers\":[{\"name\":\"app\",\"image\":\"shop:2\"}]}");
    wait_event("[::1]:53: connection refused (this node does not reach the registry; `skiff image` imports an image");
    runtime.pull_error = NULL;
}
END_TEST

START_TEST(pulls_the_image_of_a_volume)
{
    runtime.absent = "data:latest";
    create("{\"volumes\":[{\"name\":\"v\",\"image\":{\"reference\":\"data\",\"pullPolicy\":\"Always\"}}],\"containers\":["
           "{\"name\":\"app\",\"image\":\"i:1\",\"volumeMounts\":[{\"name\":\"v\",\"mountPath\":\"/v\"}]}]}");
    wait_call("Pull(data:latest)");
    wait_event("Normal Pulling - Pulling image \"data\"");
    wait_event("Warning Failed - Failed to pull image \"data\": rpc error: code = NotFound");
    wait_event("Warning Failed spec.containers{app} Error: ErrImagePull");
    wait_event("Normal BackOff - Back-off pulling image \"data\"");
    wait_event("Warning Failed spec.containers{app} Error: ImagePullBackOff");
    ck_assert_int_eq(calls("Create"), 0);
}
END_TEST

START_TEST(is_killed_by_its_liveness_probe)
{
    create("{\"terminationGracePeriodSeconds\":4,\"containers\":[{\"name\":\"app\",\"image\":\"i:1\",\"livenessProbe\":{\"exec\":{\"command\":"
           "[\"false\"]},\"periodSeconds\":1,\"failureThreshold\":2}}]}");
    wait_call("Exec(app,false) Exec(app,false) Stop(app,4) Create(app) Start(app)");
    wait_event("Warning Unhealthy spec.containers{app} Liveness probe failed: ");
    wait_event("Normal Killing spec.containers{app} Container app failed liveness probe, will be restarted");
}
END_TEST

START_TEST(is_not_admitted)
{
    create("{\"containers\":[{\"name\":\"app\",\"image\":\"i:1\",\"resources\":{\"requests\":{\"cpu\":\"3\"}}}]}");
    wait_for("status.phase", "Failed");
    wait_for("status.reason", "OutOfcpu");
    wait_for("status.message",
             "Pod was rejected: Node didn't have enough resource: cpu, requested: 3000, used: 0, capacity: 2000");
    settle();
    ck_assert_str_eq(runtime.calls, "");
}
END_TEST

START_TEST(wants_groups_that_the_runtime_cannot_keep_to)
{
    create("{\"securityContext\":{\"supplementalGroupsPolicy\":\"Strict\"},"
           "\"containers\":[{\"name\":\"app\",\"image\":\"i:1\"}]}");
    wait_for("status.reason", "SupplementalGroupsPolicyNotSupported");
    wait_for("status.message", "Pod was rejected: SupplementalGroupsPolicy=Strict is not supported in this node");
    settle();
    ck_assert_str_eq(runtime.calls, "");
}
END_TEST

/* CVE-2019-11245 */
START_TEST(keeps_the_user_of_its_image_when_it_restarts)
{
    runtime.image_user = 1000;
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    change_runtime(app_fails);
    wait_call("Start(app) Create(app) Start(app)");
    ck_assert_int_eq(runtime.containers[0].user, 1000);
    ck_assert_int_eq(runtime.containers[1].user, 1000);
}
END_TEST

/* CVE-2024-40635 */
START_TEST(does_not_take_a_user_that_wraps_around_for_non_root)
{
    runtime.image_user = INT64_C(1) << 32;
    create("{\"securityContext\":{\"runAsNonRoot\":true},\"containers\":[{\"name\":\"app\",\"image\":\"i:1\"}]}");
    wait_event("container has runAsNonRoot and image has an invalid user ID (4294967296)");
    ck_assert_int_eq(calls("Create("), 0);
}
END_TEST

START_TEST(does_not_run_as_the_nodes_root)
{
    create("{\"hostUsers\":false,\"containers\":[{\"name\":\"app\",\"image\":\"i:1\"}]}");
    wait_event("Warning FailedCreatePodSandBox - Failed to create pod sandbox: can't set `spec.hostUsers: false`, runtime does not "
               "support user namespaces");
    ck_assert_int_eq(calls("Run"), 0);
}
END_TEST

START_TEST(runs_out_of_time)
{
    create("{\"terminationGracePeriodSeconds\":2,\"containers\":[{\"name\":\"app\",\"image\":\"i:1\"}]}");
    wait_state("status.containerStatuses", "state.running");
    /* Only now: counted from a whole second, it may be over at once. */
    change("spec.activeDeadlineSeconds", cJSON_CreateNumber(1));
    tell(INFORMER_UPDATED);
    wait_for("status.reason", "DeadlineExceeded");
    wait_for("status.phase", "Failed");
    wait_call("Stop(app,2)");
    settle();
    ck_assert_int_eq(calls("Start(app)"), 1);
}
END_TEST

/* As containerd does when a container is over in a moment: its end is told while it is still being started, and listings show
 * it running for some time yet. */
static void take_note(void *arg)
{
    pthread_mutex_lock(&runtime.lock);
    fake_exit(&runtime, arg, 1);
    pthread_mutex_unlock(&runtime.lock);
}

static bool call_of_short_life(void *userdata, const char *method, const ProtobufCMessage *request,
                               const ProtobufCMessageDescriptor *type, int64_t timeout_ms, ProtobufCMessage **answer,
                               struct error **err)
{
    bool ok = fake_call(userdata, method, request, type, timeout_ms, answer, err);
    if (ok && strstr(method, "/StartContainer") && calls("Start(") == 1) {
        const char *id = ((Runtime__V1__StartContainerRequest *)request)->container_id;
        pods_container_changed(&k, id, true);
        pool_run_after(k.pool, 2000, take_note, fake_find(&runtime, id));
    }
    return ok;
}

START_TEST(ends_while_it_is_started)
{
    k.cri.call = call_of_short_life;
    create("{\"containers\":[{\"name\":\"app\",\"image\":\"i\"}]}");
    wait_restarts(1); /* nobody lists everything here: the end was understood */
    ck_assert_int_eq(calls("Start("), 2);
}
END_TEST

START_TEST(orphans_are_ended)
{
    create(SIMPLE);
    wait_state("status.containerStatuses", "state.running");
    restart_kubelet();
    pods_relist(&k, false); /* the API's pods are not known yet: hands off */
    settle();
    ck_assert_int_eq(calls("Stop"), 0);
    pods_relist(&k, true);
    wait_call("RemovePodSandbox");
    ck_assert_int_eq(calls("Remove(app)"), 1);
}
END_TEST

START_TEST(an_orphan_loses_its_volumes_with_its_containers)
{
    stored = parse("{\"metadata\":{\"name\":\"web\",\"namespace\":\"default\",\"uid\":\"u-1\",\"resourceVersion\":\"1\"},"
                   "\"spec\":" SIMPLE "}");
    tell(INFORMER_ADDED);
    wait_state("status.containerStatuses", "state.running");
    restart_kubelet();
    cleanup_free char *dir = volumes_pod_dir(&k.volumes, "u-1");
    ck_assert_int_eq(access(dir, F_OK), 0);
    pods_relist(&k, true);
    for (int i = 0; i < LOOKS && access(dir, F_OK) == 0; i++)
        usleep(1000);
    ck_assert_int_ne(access(dir, F_OK), 0);
}
END_TEST

int main(void)
{
    if (getuid() != 0) {
        printf("skipped: needs a mount namespace of its own\n");
        return 0;
    }
    Suite *s = suite_create("kubelet pods");
    TCase *t = tcase_create("all");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_set_timeout(t, 30);
    tcase_add_test(t, starts_and_reports);
    tcase_add_test(t, restarts_with_backoff);
    tcase_add_test(t, a_container_with_an_earlier_time_is_still_the_newer_one);
    tcase_add_test(t, waits_after_a_start_that_fails);
    tcase_add_test(t, waits_after_an_init_container_that_cannot_start);
    tcase_add_test(t, stays_failed_for_the_next_kubelet);
    tcase_add_test(t, knows_the_services_that_were_there_before_it);
    tcase_add_test(t, is_patient_with_a_server_that_has_not_heard_of_it);
    tcase_add_test(t, has_a_name_that_is_too_long);
    tcase_add_test(t, serves_many_followers_and_goes_on);
    tcase_add_test(t, says_that_a_shell_runs);
    tcase_add_test(t, execs_in_a_runtime_that_streams_over_tls);
    tcase_add_test(t, ends_by_itself);
    tcase_add_test(t, is_deleted_with_grace);
    tcase_add_test(t, is_deleted_by_force_meanwhile);
    tcase_add_test(t, initializes_in_order);
    tcase_add_test(t, stops_sidecars_in_turn);
    tcase_add_test(t, fails_in_initialization);
    tcase_add_test(t, becomes_ready_before_its_second_period);
    tcase_add_test(t, is_adopted_after_a_restart);
    tcase_add_test(t, gets_a_new_sandbox);
    tcase_add_test(t, comes_back_after_a_power_loss);
    tcase_add_test(t, survives_failures_around_it);
    tcase_add_test(t, waits_for_its_image);
    tcase_add_loop_test(t, reads_no_more_pull_secrets_when_it_is_deleted, 0, 2);
    tcase_add_test(t, alternates_a_failed_pull_with_its_crash_backoff);
    tcase_add_test(t, reports_the_user_of_a_container);
    tcase_add_test(t, shows_an_image);
    tcase_add_test(t, has_the_runtime_mount_an_image);
    tcase_add_test(t, gives_the_runtime_no_subpath_that_leaves_an_image);
    tcase_add_test(t, cannot_make_itself_critical_by_an_annotation);
    tcase_add_test(t, does_not_ask_for_an_optional_object_with_an_impossible_name);
    tcase_add_test(t, leaves_no_image_behind);
    tcase_add_test(t, shows_an_image_of_many_layers);
    tcase_add_test(t, waits_for_the_image_of_a_volume);
    tcase_add_test(t, says_what_to_do_without_a_registry);
    tcase_add_test(t, pulls_the_image_of_a_volume);
    tcase_add_test(t, is_killed_by_its_liveness_probe);
    tcase_add_test(t, is_not_admitted);
    tcase_add_test(t, keeps_the_user_of_its_image_when_it_restarts);
    tcase_add_test(t, does_not_take_a_user_that_wraps_around_for_non_root);
    tcase_add_test(t, does_not_run_as_the_nodes_root);
    tcase_add_test(t, wants_groups_that_the_runtime_cannot_keep_to);
    tcase_add_test(t, runs_out_of_time);
    tcase_add_test(t, ends_while_it_is_started);
    tcase_add_test(t, orphans_are_ended);
    tcase_add_test(t, an_orphan_loses_its_volumes_with_its_containers);
    suite_add_tcase(s, t);
    return suite_run(s);
}
