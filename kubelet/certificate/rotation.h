/* Keeps one certificate in --cert-dir valid: a thread requests a new one when there is none, when
 * 70 to 90 % of its lifetime have passed, and when its names are to change. It runs until the
 * process ends. */
#pragma once
#include "kubelet/certificate/request.h"

struct rotation_options {     /* everything is borrowed for the life of the process */
    const char *dir, *prefix; /* see key_pair_path() */
    const char *node_name;
    bool serving;      /* nothing is requested before rotation_set_names() */
    bool only_expired; /* does not renew a certificate that is still valid */
    struct kube_client *client;
    /* Returns a new client with the bootstrap credentials. They are used when the certificate is
     * missing, expired or rejected by the API server. May be NULL. */
    struct kube_client *(*connect_bootstrap)(void *userdata, struct error **err);
    /* Puts the stored certificate to use. It is called again if it fails. */
    bool (*install)(void *userdata, struct error **err);
    void *userdata;
};
struct rotation;
/* current is the stored pair; it may be empty, and is not kept. */
struct rotation *rotation_start(const struct rotation_options *o, const struct key_pair *current,
                                struct error **err);
/* Sets the DNS names and IP addresses that a serving certificate must have, in any order. */
void rotation_set_names(struct rotation *r, const cJSON *names);
/* Waits at most timeout_ms until a new certificate has been installed. */
bool rotation_wait_installed(struct rotation *r, int timeout_ms);

/* When to renew a certificate that is valid between these times; random is any number. */
int64_t rotation_deadline(int64_t not_before, int64_t not_after, uint32_t random);
