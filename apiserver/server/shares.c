/* A holder gets more only while it holds less than a multiple of what is still free. Alone, it
 * can take most of a limit; a second one can take most of the rest, and so on. So a few greedy
 * clients leave room for all others, and nothing has to be reserved or configured. */
#include "apiserver/server/shares.h"
#include "apiserver/auth/auth.h"
#include "common/base/mem.h"
#include "common/base/text.h"

enum holder { USER_IN_NAMESPACE, USER, NAMESPACE, API, HOLDERS };

/* Alone, each can take 3/4, 7/8, 7/8 and 15/16. Wider holders get more, so that one user who is
 * refused in a namespace is still served elsewhere, and others are still served in it. */
static const int64_t multiples[HOLDERS] = {
    [USER_IN_NAMESPACE] = 3, [USER] = 7, [NAMESPACE] = 7, [API] = 15};

struct share {
    struct shared_limit *limit;
    int64_t amount;
    char *holders[HOLDERS]; /* keys that are also used in messages; NULL if there is none */
};

/* Outside any namespace, a ServiceAccount's requests count for its own. */
static char *namespace_of(const struct api_request *req)
{
    const char *account = text_after(req->user.name, SA_USER_PREFIX);
    return *req->info.ns || !account ? mem_strdup(req->info.ns)
                                     : mem_strndup(account, strcspn(account, ":"));
}

static void name_holders(struct share *share, const struct api_request *req)
{
    cleanup_free char *ns = namespace_of(req);
    share->holders[USER_IN_NAMESPACE] =
        *ns ? mem_printf("in the namespace \"%s\" for the user \"%s\"", ns, req->user.name)
            : mem_printf("outside namespaces for the user \"%s\"", req->user.name);
    share->holders[USER] = mem_printf("for the user \"%s\"", req->user.name);
    if (*ns)
        share->holders[NAMESPACE] = mem_printf("for the namespace \"%s\"", ns);
    if (*req->info.group)
        share->holders[API] = mem_printf("for the API %s/%s", req->info.group, req->info.version);
}

static void count(const struct share *share, int64_t change)
{
    share->limit->used += change;
    for (size_t i = 0; i < HOLDERS; i++)
        if (share->holders[i])
            strmap_count(&share->limit->held, share->holders[i], change);
}

/* NULL if the share can be granted. */
static const char *find_excess(const struct share *share)
{
    int64_t available = share->limit->total - share->limit->used;
    if (share->amount > available)
        return "on this server";
    for (size_t i = 0; i < HOLDERS; i++)
        if (strmap_number(&share->limit->held, share->holders[i], 0) >= multiples[i] * available)
            return share->holders[i];
    return NULL;
}

static void free_share(struct share *share)
{
    for (size_t i = 0; i < HOLDERS; i++)
        free(share->holders[i]);
    free(share);
}

struct share *share_take(struct shared_limit *limit, const struct api_request *req, int64_t amount,
                         struct error **err)
{
    struct share *share = mem_alloc(sizeof *share);
    *share = (struct share){.limit = limit, .amount = amount};
    name_holders(share, req);
    pthread_mutex_lock(&limit->mutex);
    const char *excess = find_excess(share);
    if (!excess)
        count(share, amount);
    pthread_mutex_unlock(&limit->mutex);
    if (!excess)
        return share;
    error_set(err, 429, "TooManyRequests", "there are too many %s %s, please try again later",
              limit->what, excess);
    if (err)
        (*err)->details = mem_strdup("{\"retryAfterSeconds\":1}");
    free_share(share);
    return NULL;
}

void share_release(struct share *share)
{
    if (!share)
        return;
    pthread_mutex_lock(&share->limit->mutex);
    count(share, -share->amount);
    pthread_mutex_unlock(&share->limit->mutex);
    free_share(share);
}
