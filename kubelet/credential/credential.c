/* Matches images against the registry keys of a Docker configuration. Hosts are compared label by
 * label with globs, ports exactly and paths by prefix; Docker Hub's three host names count as one. */
#include "kubelet/credential/credential.h"
#include <fnmatch.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/pod/image_name.h"

char *credential_repository(struct arena *a, const char *image)
{
    cleanup_free char *repository = image_name_repository(image);
    return arena_strdup(a, repository);
}

static bool is_docker_hub(const char *host)
{
    return strcmp(host, "docker.io") == 0 || strcmp(host, "index.docker.io") == 0 ||
           strcmp(host, "registry-1.docker.io") == 0;
}

/* Part by part: a glob does not reach over a dot. */
static bool host_matches(const char *pattern, const char *host)
{
    cleanup_free char *p = mem_strdup(pattern), *h = mem_strdup(host);
    char *save_p = NULL, *save_h = NULL;
    char *a = strtok_r(p, ".", &save_p), *b = strtok_r(h, ".", &save_h);
    while (a && b) {
        if (fnmatch(a, b, FNM_CASEFOLD) != 0)
            return false;
        a = strtok_r(NULL, ".", &save_p);
        b = strtok_r(NULL, ".", &save_h);
    }
    return !a && !b;
}

/* Splits "host:port/path" in place. */
static void split(char *s, char **port, char **path)
{
    *path = strchr(s, '/');
    if (*path)
        *(*path)++ = '\0';
    else
        *path = s + strlen(s);
    *port = strrchr(s, ':');
    if (*port)
        *(*port)++ = '\0';
    if (!*port || strcmp(*port, "443") == 0)
        *port = s + strlen(s);
}

bool credential_matches(const char *pattern, const char *repository)
{
    static const char *const schemes[] = {"https://", "http://"};
    for (size_t i = 0; i < ARRAY_LEN(schemes); i++)
        if (strncmp(pattern, schemes[i], strlen(schemes[i])) == 0)
            pattern += strlen(schemes[i]);
    cleanup_free char *p = mem_strdup(pattern), *r = mem_strdup(repository);
    char *p_port, *p_path, *r_port, *r_path;
    split(p, &p_port, &p_path);
    split(r, &r_port, &r_path);
    size_t n = strlen(p_path);
    while (n > 0 && p_path[n - 1] == '/')
        p_path[--n] = '\0';
    /* The registry API's version is no part of an image's name. */
    if (p_path[0] == 'v' && (p_path[1] == '1' || p_path[1] == '2') && (!p_path[2] || p_path[2] == '/'))
        p_path += p_path[2] ? 3 : 2;
    bool hub = is_docker_hub(p) && is_docker_hub(r);
    return *p && (hub || host_matches(p, r)) && strcmp(p_port, r_port) == 0 &&
           strncmp(p_path, r_path, strlen(p_path)) == 0;
}

void credential_add(struct credentials *c, struct arena *a, const char *username,
                    const char *password, const char *token)
{
    cri_auth *auth = arena_alloc(a, sizeof(*auth));
    runtime__v1__auth_config__init(auth);
    if (username)
        auth->username = arena_strdup(a, username);
    if (password)
        auth->password = arena_strdup(a, password);
    if (token)
        auth->identity_token = arena_strdup(a, token);
    cri_auth **items = arena_alloc(a, (c->count + 1) * sizeof(*items));
    if (c->count)
        memcpy(items, c->items, c->count * sizeof(*items));
    items[c->count++] = auth;
    c->items = items;
}
