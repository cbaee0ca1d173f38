#include "kubelet/files/resolv.h"
#include <stdbool.h>
#include <string.h>

/* https://www.freedesktop.org/software/systemd/man/latest/systemd-resolved.service.html#/etc/resolv.conf
 */
#define UPLINK "/run/systemd/resolve/resolv.conf"

/* Are its name servers systemd-resolved alone? */
static bool asks_resolved(const char *text)
{
    static const char *const stubs[] = {"127.0.0.53", "127.0.0.54"};
    bool any = false;
    for (const char *p = text; *p; p += strcspn(p, "\n"), p += *p == '\n') {
        static const char word[] = "nameserver";
        const char *value = p + strspn(p, " \t");
        if (strncmp(value, word, strlen(word)) != 0)
            continue;
        value += strlen(word);
        value += strspn(value, " \t");
        size_t len = strcspn(value, " \t\r\n");
        bool stub = false;
        for (size_t i = 0; i < sizeof(stubs) / sizeof(*stubs); i++)
            stub = stub || (len == strlen(stubs[i]) && strncmp(value, stubs[i], len) == 0);
        if (!stub)
            return false;
        any = true;
    }
    return any;
}

void resolv_conf_read_beside(const char *path, const char *uplink, struct buf *out)
{
    cleanup_buf struct buf text = {0}, real = {0};
    if (!*path || !buf_read_file(&text, path, NULL))
        return;
    bool use_real = asks_resolved(buf_str(&text)) && buf_read_file(&real, uplink, NULL);
    buf_adds(out, buf_str(use_real ? &real : &text));
}

void resolv_conf_read(const char *path, struct buf *out)
{
    resolv_conf_read_beside(path, UPLINK, out);
}
