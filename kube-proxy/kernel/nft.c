#include "kube-proxy/kernel/nft.h"
#include <errno.h>
#include <nftables/libnftables.h>
#include <string.h>
#include "common/base/mem.h"
#include "kube-proxy/kernel/nft_split.h"

struct nft {
    struct nft_ctx *ctx;
};

struct nft *nft_new(struct error **err)
{
    struct nft_ctx *ctx = nft_ctx_new(NFT_CTX_DEFAULT);
    if (!ctx) {
        error_setf(err, "nft_ctx_new failed");
        return NULL;
    }
    nft_ctx_buffer_error(ctx);
    nft_ctx_buffer_output(ctx);
    struct nft *n = mem_alloc(sizeof *n);
    n->ctx = ctx;
    return n;
}

void nft_free(struct nft *n)
{
    if (!n)
        return;
    nft_ctx_free(n->ctx);
    free(n);
}

static int shown_length(const char *line)
{
    size_t n = strcspn(line, "\n");
    return n > 300 ? 300 : (int)n;
}

static bool run(struct nft *n, const char *commands, bool is_part, struct error **err)
{
    bool ok = nft_run_cmd_from_buffer(n->ctx, commands) == 0;
    /* Getting the buffers also empties them. */
    const char *message = nft_ctx_get_error_buffer(n->ctx);
    nft_ctx_get_output_buffer(n->ctx);
    cleanup_free char *first = NULL, *second = NULL;
    bool too_large = !ok && message && strstr(message, strerror(EMSGSIZE));
    if (too_large && nft_split(commands, &first, &second))
        return run(n, first, true, err) && run(n, second, true, err);
    /* A part that is only checked lacks what the parts before it would have made. */
    if (is_part && !too_large && nft_ctx_get_dry_run(n->ctx))
        return true;
    if (!ok) {
        /* Its first line tells what is wrong, the second repeats the command, which may be long. */
        const char *text = message && *message ? message : "unknown error";
        const char *command = strchrnul(text, '\n');
        command += strspn(command, "\n ");
        error_setf(err, "nftables: %.*s%s%.*s", shown_length(text), text, *command ? ": " : "",
                   shown_length(command), command);
    }
    return ok;
}

bool nft_run(struct nft *n, const char *commands, struct error **err)
{
    return run(n, commands, false, err);
}

/* With a context of its own, because libnftables 1.0.6 caches what it has only checked. */
bool nft_check(const char *commands, struct error **err)
{
    struct nft *n = nft_new(err);
    if (!n)
        return false;
    nft_ctx_set_dry_run(n->ctx, true);
    bool ok = nft_run(n, commands, err);
    nft_free(n);
    return ok;
}

void nft_print_removal(struct buf *out, const char *table)
{
    buf_printf(out, "add table %s\ndelete table %s\n", table, table);
}

bool nft_run_parts(struct nft *n, const char *commands, struct error **err)
{
    bool ok = true;
    for (const char *p = commands; ok && *p;) {
        const char *end = strstr(p, "\nadd element ");
        size_t length = end ? (size_t)(end + 1 - p) : strlen(p);
        cleanup_free char *part = mem_strndup(p, length);
        ok = nft_run(n, part, err);
        p += length;
    }
    return ok;
}
