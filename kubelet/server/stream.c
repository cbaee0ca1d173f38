/* /exec/<namespace>/<pod>[/<uid>]/<container>, /attach/... and /run/... alike, /portForward/<namespace>/<pod>[/<uid>].
 *
 * Each runs on a thread of its own, not on the pool's: pods that are exec'ed into without end must never keep the kubelet
 * from its work, so there is a limit of their own, too. */
#include "kubelet/server/stream.h"
#include "common/json/json.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/http/tunnel.h"
#include "common/pod/port_list.h"
#include "kubelet/pod/pod.h"
#include "common/http/tunnel_translation.h"
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <strings.h>

enum { STREAMS_MAX = 256, STACK_SIZE = 512 * 1024, COMMAND_MAX = 4096 };
enum { PORTS_MAX = 128 }; /* each takes two of a WebSocket's 256 channels */

static atomic_int running;

enum stream_kind { STREAM_EXEC, STREAM_ATTACH, STREAM_PORT_FORWARD, STREAM_RUN };

struct stream {
    struct kubelet *kubelet;
    struct httpd_request *request;
    enum stream_kind kind;
    char *path; /* what follows the kind, cut into the following */
    const char *ns, *pod, *uid, *container; /* uid may be NULL; container is for exec and attach */
    struct cri_stream streams;              /* for exec and attach */
    struct tunnel_codec *codec;             /* NULL: the runtime knows the client's protocol */
};

static void stream_free(struct stream *s)
{
    translation_free(s->codec);
    free(s->path);
    free(s);
}

static void reply_text(struct httpd_request *r, int status, const char *text)
{
    httpd_reply(r, status, "text/plain; charset=utf-8", text, strlen(text));
}

/* A Status, not a text: kubectl reads the body of a refused upgrade as YAML first, and of a text like "rpc error: code = ..." it
 * makes a Status without a message. */
char *stream_failure(const struct error *err)
{
    cleanup_json cJSON *status = cJSON_CreateObject();
    cJSON_AddStringToObject(status, "kind", "Status");
    cJSON_AddStringToObject(status, "apiVersion", "v1");
    cJSON_AddObjectToObject(status, "metadata");
    cJSON_AddStringToObject(status, "status", "Failure");
    cJSON_AddStringToObject(status, "message", error_message(err));
    cJSON_AddNumberToObject(status, "code", err->code ? err->code : 500);
    return cJSON_PrintUnformatted(status);
}

static void reply_failure(struct httpd_request *r, const struct error *err)
{
    int status = err->code ? err->code : 500;
    if (strstr(error_message(err), ": ")) {
        cleanup_free char *body = stream_failure(err);
        httpd_reply(r, status, "application/json", body, strlen(body));
    } else {
        reply_text(r, status, error_message(err));
    }
}

static bool flag(const struct httpd_request *r, const char *name)
{
    const char *text = httpd_query(r, name);
    return text && strcmp(text, "1") == 0;
}

/* With SPDY, also inside a WebSocket, each stream names its port instead. */
static bool read_ports(const struct stream *s, int32_t *ports, size_t *count, struct error **err)
{
    if (s->codec || !tunnel_wanted(s->request) || strcasecmp(httpd_header(s->request, "Upgrade"), "websocket") != 0)
        return true;
    const char *values[PORTS_MAX + 1];
    size_t n = httpd_query_all(s->request, "port", values, ARRAY_LEN(values));
    if (!n) {
        error_set(err, 400, "BadRequest", "query parameter \"port\" is required");
        return false;
    }
    for (size_t i = 0; i < n && i < ARRAY_LEN(values); i++) {
        cleanup_json cJSON *list = cJSON_CreateArray();
        if (!*values[i]) {
            error_set(err, 400, "BadRequest", "query parameter \"port\" cannot be empty");
            return false;
        }
        if (!port_list_append(list, values[i], err)) {
            error_wrap(err, "unable to parse \"%s\" as a port", values[i]);
            return false;
        }
        const cJSON *port;
        cJSON_ArrayForEach (port, list) {
            if (!port->valueint) {
                error_set(err, 400, "BadRequest", "port \"%s\" must be > 0", values[i]);
                return false;
            }
            if (*count == PORTS_MAX) {
                error_set(err, 400, "BadRequest", "a WebSocket can forward at most %d ports", PORTS_MAX);
                return false;
            }
            ports[(*count)++] = port->valueint;
        }
    }
    return true;
}

/* The id of the running container, or of the sandbox. The caller's; NULL with an error. */
static char *find_target(struct stream *s, struct error **err)
{
    cleanup_pod struct pod *p = pods_find(s->kubelet, s->ns, s->pod);
    if (!p || (s->uid && strcmp(s->uid, p->uid) != 0)) {
        error_set(err, 404, "NotFound", p ? "pod not found" : "pod does not exist");
        return NULL;
    }
    char *id = NULL;
    pthread_mutex_lock(&p->lock);
    if (s->kind == STREAM_PORT_FORWARD) {
        const struct runtime_sandbox *sandbox = pod_current_sandbox(p);
        if (sandbox && sandbox->ready)
            id = mem_strdup(sandbox->id);
        else
            error_set(err, 500, "", "pod not found (\"%s_%s\")", s->pod, s->ns);
    } else {
        const struct runtime_container *c = pod_instance(p, s->container, NULL);
        if (c && c->state == CONTAINER_RUNNING)
            id = mem_strdup(c->id);
        else if (s->kind == STREAM_ATTACH)
            error_set(err, 500, "", "container %s not found in pod %s_%s", s->container, s->pod, s->ns);
        else
            error_set(err, 500, "", "container not found (\"%s\")", s->container);
        if (s->kind == STREAM_ATTACH) /* a running container cannot get or lose its terminal */
            s->streams.tty = json_bool(pod_find_container(p->object->json, s->container, NULL), "tty", false);
    }
    pthread_mutex_unlock(&p->lock);
    return id;
}

/* Asks the runtime; where it waits for the client. */
static char *ask_runtime(struct stream *s, struct error **err)
{
    const struct httpd_request *r = s->request;
    if (s->kind != STREAM_PORT_FORWARD && !s->streams.in && !s->streams.out && !s->streams.err) {
        error_set(err, 400, "BadRequest", "you must specify at least 1 of stdin, stdout, stderr");
        return NULL;
    }
    int32_t ports[PORTS_MAX];
    size_t port_count = 0;
    if (s->kind == STREAM_PORT_FORWARD && !read_ports(s, ports, &port_count, err))
        return NULL;
    cleanup_free char *id = find_target(s, err);
    if (!id)
        return NULL;
    if (!tunnel_wanted(r)) {
        error_set(err, 500, "", "Upgrade request required\n");
        return NULL;
    }
    char *url = NULL;
    if (s->kind == STREAM_EXEC) {
        cleanup_free const char **command = mem_alloc(COMMAND_MAX * sizeof(*command));
        size_t n = httpd_query_all(r, "command", command, COMMAND_MAX);
        if (n > COMMAND_MAX)
            error_set(err, 400, "BadRequest", "too many arguments");
        else
            cri_exec(&s->kubelet->cri, id, command, n, &s->streams, &url, err);
    } else if (s->kind == STREAM_ATTACH) {
        cri_attach(&s->kubelet->cri, id, &s->streams, &url, err);
    } else {
        cri_port_forward(&s->kubelet->cri, id, ports, port_count, &url, err);
    }
    if (*err && !error_is(*err, "BadRequest"))
        (*err)->code = error_is(*err, "ResourceExhausted") ? 429 : error_is(*err, "NotFound") ? 404 : 500;
    return url;
}

static void read_options(struct stream *s)
{
    const struct httpd_request *r = s->request;
    s->streams = (struct cri_stream){.in = flag(r, "input"), .out = flag(r, "output"), .tty = flag(r, "tty")};
    s->streams.err = flag(r, "error") && !s->streams.tty; /* a terminal has one output */
    const struct translation_streams streams = {s->streams.in, s->streams.out, s->streams.err, s->streams.tty};
    if (tunnel_wanted(r))
        s->codec = translation_for(r, s->kind == STREAM_PORT_FORWARD ? NULL : &streams);
}

/* The runtime signs its certificate itself; that it is the runtime we know, as it gave the URL. */
static struct tls_client *runtime_tls;
static void make_runtime_tls(void)
{
    runtime_tls = tls_client_new(NULL, NULL, NULL, true);
}

static struct tunnel *open_tunnel(struct stream *s, struct error **err)
{
    read_options(s);
    cleanup_free char *url = ask_runtime(s, err);
    if (!url)
        return NULL;
    char *host = strstr(url, "://"), *slash = host ? strchr(host + 3, '/') : NULL;
    if (!slash) {
        error_set(err, 500, "", "the runtime gave no URL for the stream");
        return NULL;
    }
    cleanup_free char *server = mem_strndup(url, (size_t)(slash - url));
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, make_runtime_tls);
    struct tunnel_target target = {.server = server, .path = slash, .tls = runtime_tls, .codec = s->codec};
    return tunnel_open(s->request, &target, err);
}

/* /run: the words of `cmd` are separated by single spaces, without quoting. */
static void run_command(struct stream *s, struct error **err)
{
    cleanup_free char *id = find_target(s, err);
    const char *given = httpd_query(s->request, "cmd"), *command = given ? given : "";
    cleanup_free char *words = mem_strdup(command);
    cleanup_free const char **argv = mem_alloc((strlen(words) + 1) * sizeof(*argv));
    size_t count = 0;
    for (char *rest = words; rest;)
        argv[count++] = strsep(&rest, " ");
    cleanup_buf struct buf output = {0};
    int code = 0;
    if (!id || !cri_exec_sync(&s->kubelet->cri, id, argv, count, 0, &output, &code, err))
        return;
    cleanup_free char *failure = mem_printf("command '%s' exited with %d: %s", command, code, buf_str(&output));
    if (code)
        reply_text(s->request, 500, failure);
    else
        httpd_reply(s->request, 200, output.len ? "application/json" : "text/plain", buf_str(&output), output.len);
}

static void *run_stream_tunnel(void *arg)
{
    struct stream *s = arg;
    cleanup_error struct error *err = NULL;
    struct tunnel *t = s->kind == STREAM_RUN ? NULL : open_tunnel(s, &err);
    if (t)
        tunnel_run(t, s->request);
    else if (s->kind == STREAM_RUN)
        run_command(s, &err);
    if (err)
        reply_failure(s->request, err);
    stream_free(s);
    atomic_fetch_sub(&running, 1);
    return NULL;
}

static bool start_thread(struct stream *s)
{
    pthread_attr_t attr;
    pthread_attr_init(&attr);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    pthread_attr_setstacksize(&attr, STACK_SIZE);
    pthread_t thread;
    int rc = pthread_create(&thread, &attr, run_stream_tunnel, s);
    pthread_attr_destroy(&attr);
    return rc == 0;
}

static struct stream *parse_path(const char *path)
{
    static const char *const kinds[] = {"/exec/", "/attach/", "/portForward/", "/run/"};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        size_t n = strlen(kinds[i]);
        if (strncmp(path, kinds[i], n) != 0)
            continue;
        struct stream *s = mem_alloc(sizeof(*s));
        s->kind = (enum stream_kind)i;
        s->path = mem_strdup(path + n);
        char *save = NULL;
        s->ns = strtok_r(s->path, "/", &save);
        s->pod = strtok_r(NULL, "/", &save);
        const char *third = strtok_r(NULL, "/", &save), *fourth = strtok_r(NULL, "/", &save);
        if (s->kind == STREAM_PORT_FORWARD) {
            s->uid = third;
        } else {
            s->container = fourth ? fourth : third;
            s->uid = fourth ? third : NULL;
        }
        bool complete = s->pod && (s->kind == STREAM_PORT_FORWARD ? !fourth : s->container != NULL);
        if (complete && !strtok_r(NULL, "/", &save))
            return s;
        stream_free(s);
        return NULL;
    }
    return NULL;
}

bool stream_serve(struct kubelet *k, struct httpd_request *r)
{
    struct stream *s = parse_path(httpd_path(r));
    if (!s)
        return false;
    s->kubelet = k;
    s->request = r;
    if (atomic_fetch_add(&running, 1) >= STREAMS_MAX) {
        atomic_fetch_sub(&running, 1);
        reply_text(r, 429, "too many streams are open on this node");
        stream_free(s);
        return true;
    }
    if (!start_thread(s)) {
        atomic_fetch_sub(&running, 1);
        log_error("No thread for a stream");
        reply_text(r, 500, "cannot start a thread");
        stream_free(s);
    }
    return true;
}
