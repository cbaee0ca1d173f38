/* For LD_PRELOAD: libnftables fails as on a kernel without nft_fib_ipv6. */
#include <dlfcn.h>
#include <nftables/libnftables.h>
#include <string.h>

int nft_run_cmd_from_buffer(struct nft_ctx *nft, const char *buf)
{
    __typeof__(nft_run_cmd_from_buffer) *run = (__typeof__(run))dlsym(RTLD_NEXT, __func__);
    const char *table = strstr(buf, "table ip6 ");
    return table && strstr(table, " fib ") ? -1 : run(nft, buf);
}
