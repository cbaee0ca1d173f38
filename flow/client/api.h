/* The user's connection to the API, with everything that kubectl takes from a kubeconfig:
 * impersonation and credential plugins too, which the components' client does not need.
 * Any number of threads may use one connection. */
#pragma once
#include "flow/client/kubeconfig.h"

struct api;

/* timeout_ms limits each request; 0 chooses 15 seconds. Nothing is sent yet. */
struct api *api_connect(const struct kubeconfig_flags *flags, int timeout_ms, struct error **err);
void api_free(struct api *api);
/* From -n or the context, or "default". */
const char *api_namespace(const struct api *api);
/* The API server's time in seconds since 1970, by the Date header of its last answer. Compare the
 * timestamps of objects with this, because the user's clock may differ. */
int64_t api_now(struct api *api);

struct api_call {
    const char *path;   /* with its query, percent-encoded */
    const char *accept; /* NULL: application/json */
    const cJSON *body;  /* makes it a POST */
    const char *text;   /* a body that is already printed, instead of `body` */
    int timeout_ms;     /* 0: the connection's; -1: none */
    int wake_fd;        /* the call is given up when this becomes readable; 0: none */
    /* Such calls share no connection with others. Made one after another, they reach the same
     * apiserver behind a load balancer for as long as their connection lasts. */
    bool sticky;
};
/* A status of 400 or more is an error with the code, reason and message of the Status. A failed
 * connection has the code 0. The caller frees the result. */
cJSON *api_request(struct api *api, const struct api_call *call, struct error **err);
cJSON *api_get(struct api *api, const char *path, struct error **err);
/* For logs and watches: passes the body on as it arrives, until on_bytes returns false. Returns
 * true if the server or on_bytes ended it. */
bool api_stream(struct api *api, const struct api_call *call,
                bool (*on_bytes)(void *userdata, const char *bytes, size_t length), void *userdata,
                struct error **err);
