#include "common/linux/host_port_tables.h"
#include <dirent.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include "common/base/mem.h"
#include "common/base/sort.h"
#include "common/linux/own_addresses.h"

struct rules_file {
    struct timespec changed;
    char *text;
};

static int newest_first(const void *a, const void *b)
{
    const struct timespec *x = &((const struct rules_file *)a)->changed,
                          *y = &((const struct rules_file *)b)->changed;
    return x->tv_sec != y->tv_sec ? (x->tv_sec < y->tv_sec) - (x->tv_sec > y->tv_sec)
                                  : (x->tv_nsec < y->tv_nsec) - (x->tv_nsec > y->tv_nsec);
}

void host_port_tables_read_rules(const char *dir, struct buf *out)
{
    struct rules_file *files = NULL;
    size_t count = 0;
    DIR *d = opendir(dir);
    for (struct dirent *e; d && (e = readdir(d));) {
        struct stat st;
        struct buf text = {0};
        cleanup_free char *path = mem_printf("%s/%s", dir, e->d_name);
        if (strchr(e->d_name, '.') || stat(path, &st) != 0 || !buf_read_file(&text, path, NULL))
            continue; /* a name with a dot is a file being written */
        ARRAY_GROW(files, count);
        files[count++] = (struct rules_file){st.st_mtim, buf_take(&text)};
    }
    if (d)
        closedir(d);
    array_sort(files, count, sizeof *files, newest_first);
    for (size_t i = 0; i < count; i++) {
        buf_adds(out, files[i].text);
        free(files[i].text);
    }
    free(files);
}

bool host_port_tables_has_family(const char *rules, int family)
{
    return strstr(rules, family == AF_INET ? "add rule ip " : "add rule ip6 ") != NULL;
}

void host_port_tables_print(struct buf *out, const char *rules, bool has_fib)
{
    static const int families[] = {AF_INET, AF_INET6};
    for (size_t i = 0; i < ARRAY_LEN(families); i++) {
        const char *f = families[i] == AF_INET ? "ip" : "ip6";
        /* Added first, so that there is one to delete. */
        buf_printf(out, "add table %s host-ports\ndelete table %s host-ports\n", f, f);
        if (!host_port_tables_has_family(rules, families[i]))
            continue;
        cleanup_free char *own = has_fib ? NULL : own_addresses_text(families[i]);
        cleanup_free char *local =
            own ? mem_printf("%s daddr { %s }", f, own) : mem_strdup("fib daddr type local");
        /* Services, at priority -100, come first, so that a pod cannot take their traffic. */
        buf_printf(out,
                   "table %s host-ports {\n"
                   " chain to-pods { }\n"
                   " chain prerouting { type nat hook prerouting priority -99; %s jump to-pods; }\n"
                   " chain output { type nat hook output priority -99; %s jump to-pods; }\n"
                   " chain postrouting { type nat hook postrouting priority 100;\n"
                   "  meta mark & " HOST_PORTS_MASQUERADE " == " HOST_PORTS_MASQUERADE
                   " masquerade\n"
                   " }\n",
                   f, local, local);
        /* That the host's loopback addresses lead to pods (route_localnet) must not lead pods to
         * the host's. */
        if (families[i] == AF_INET)
            buf_adds(out, " chain input { type filter hook input priority 0;\n"
                          "  " LOOPBACK_GUARD_RULE "\n"
                          " }\n");
        buf_adds(out, "}\n");
    }
    buf_adds(out, rules);
}
