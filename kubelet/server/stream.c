/* /exec/<namespace>/<pod>[/<uid>]/<container>, /attach/... and /run/... alike, /portForward/<namespace>/<pod>[/<uid>].
 *
 * Each is a session (session.h), so it runs on a fiber and must not block. */
#include "kubelet/server/stream.h"
#include "common/json/json.h"
#include "common/base/fiber.h"
#include "common/base/mem.h"
#include "common/http/tunnel.h"
#include "common/pod/port_list.h"
#include "kubelet/cri/long_call.h"
#include "kubelet/pod/pod.h"
#include "kubelet/server/peer_socket.h"
#include "kubelet/server/session.h"
#include "common/http/tunnel_translation.h"
#include <pthread.h>
#include <string.h>
#include <strings.h>

enum { COMMAND_MAX = 4096 };
enum { RUN_OUTPUT_MAX = 16 << 20 }; /* the largest answer that Kubernetes accepts from a runtime */
enum { PORTS_MAX = 128 }; /* each takes two of a WebSocket's 256 channels */

enum stream_kind { STREAM_EXEC, STREAM_ATTACH, STREAM_PORT_FORWARD, STREAM_RUN };

struct stream {
    struct kubelet *kubelet;
    struct httpd_request *request;
    enum stream_kind kind;
    char *path; /* what follows the kind, cut into the following */
    struct pod *target; /* NULL: there is no such pod */
    const char *ns, *pod, *uid, *container; /* uid may be NULL; container is for exec and attach */
    struct cri_stream streams;              /* for exec and attach */
    struct tunnel_codec *codec;             /* NULL: the runtime knows the client's protocol */
    bool has_seen_runtime_socket;           /* it is on this host, and the kernel can show it */
};

static void stream_free(struct stream *s)
{
    translation_free(s->codec);
    pod_unref(s->target);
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
    struct pod *p = s->target;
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

struct url_request {
    struct stream *stream;
    struct error **err;
    char *url;
};

static void request_url(void *arg)
{
    struct url_request *j = arg;
    j->url = ask_runtime(j->stream, j->err);
}

/* Runtimes close as soon as they have written the exit status, however much is still unread. */
static bool has_runtime_closed(void *stream, int fd)
{
    struct stream *s = stream;
    enum peer_socket_state state = peer_socket_state(fd);
    s->has_seen_runtime_socket |= state == PEER_SOCKET_OPEN;
    if (!s->has_seen_runtime_socket || state != PEER_SOCKET_CLOSED)
        return false;
    session_outlive_pod();
    return true;
}

static struct tunnel *open_tunnel(struct stream *s, struct error **err)
{
    read_options(s);
    struct url_request asked = {s, err, NULL};
    if (!fiber_call_blocking(request_url, &asked, INT64_MAX)) /* the runtime answers without the container's help */
        error_setf(err, "the request was cancelled");
    cleanup_free char *url = asked.url;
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
    struct tunnel_target target = {.server = server, .path = slash, .tls = runtime_tls,
                                   .relay = {.codec = s->codec, .server_has_closed = has_runtime_closed, .userdata = s}};
    return tunnel_open(s->request, &target, err);
}

struct command_wait {
    pthread_mutex_t lock;
    struct fiber *fiber;
    bool is_done;
};

static void command_done(void *arg)
{
    struct command_wait *w = arg;
    pthread_mutex_lock(&w->lock);
    w->is_done = true;
    fiber_wake(w->fiber);
    pthread_mutex_unlock(&w->lock);
}

static void wait_for_command(struct command_wait *w, struct cri_long_call *call)
{
    pthread_mutex_lock(&w->lock);
    while (!w->is_done) {
        pthread_mutex_unlock(&w->lock);
        if (fiber_is_cancelled())
            cri_long_call_cancel(call);
        fiber_suspend(NULL, 0, INT64_MAX);
        pthread_mutex_lock(&w->lock);
    }
    pthread_mutex_unlock(&w->lock);
}

/* /run: the words of `cmd` are separated by single spaces, without quoting. */
static void run_command(struct stream *s, struct error **err)
{
    cleanup_free char *id = find_target(s, err);
    if (!id)
        return;
    const char *given = httpd_query(s->request, "cmd"), *command = given ? given : "";
    cleanup_free char *words = mem_strdup(command);
    cleanup_json cJSON *argv = cJSON_CreateArray();
    for (char *rest = words; rest;)
        json_append_str(argv, strsep(&rest, " "));
    struct command_wait wait = {PTHREAD_MUTEX_INITIALIZER, fiber_current(), false};
    struct cri_long_call call = {.done = command_done, .userdata = &wait, .output_max = RUN_OUTPUT_MAX};
    cri_start_exec(&s->kubelet->cri, id, argv, 0, &call);
    wait_for_command(&wait, &call);
    const char *output = buf_str(&call.output);
    cleanup_free char *failure = mem_printf("command '%s' exited with %d: %s", command, call.exit_code, output);
    if (call.failure)
        error_set(err, call.failure->code, "", "%s", error_message(call.failure));
    else if (call.exit_code)
        reply_text(s->request, 500, failure);
    else
        httpd_reply(s->request, 200, call.output.len ? "application/json" : "text/plain", output, call.output.len);
    cri_long_call_clear(&call);
}

static void run_stream(void *arg)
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
    s->target = pods_find(k, s->ns, s->pod);
    if (!s->target)
        run_stream(s); /* it fails without waiting */
    else if (!session_start(SESSION_STREAM, s->target, r, run_stream, s))
        stream_free(s);
    return true;
}
