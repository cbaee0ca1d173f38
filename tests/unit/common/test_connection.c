/* Connecting to a name that has several addresses. */
#include <netdb.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/http/connection.h"
#include "common/http/httpd.h"
#include "tests/unit/silent_port.h"
#include "tests/unit/suite.h"

/* Replaces libc's resolver: every name has the addresses 127.0.0.1 and 127.0.0.2. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int getaddrinfo(const char *name, const char *port, const struct addrinfo *hints,
                struct addrinfo **result)
{
    static struct sockaddr_in addresses[2];
    static struct addrinfo entries[2];
    (void)hints;
    for (unsigned i = 0; i < 2; i++) {
        addresses[i] = (struct sockaddr_in){.sin_family = AF_INET,
                                            .sin_port = htons((uint16_t)atoi(port)),
                                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK + i)};
        entries[i] = (struct addrinfo){.ai_family = AF_INET,
                                       .ai_addr = (struct sockaddr *)&addresses[i],
                                       .ai_addrlen = sizeof addresses[i],
                                       .ai_next = i ? NULL : &entries[1]};
    }
    *result = &entries[strcmp(name, "127.0.0.2") == 0];
    return 0;
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
void freeaddrinfo(struct addrinfo *list)
{
    (void)list;
}

START_TEST(a_silent_address_leaves_time_for_the_next)
{
    int port;
    cleanup_close int listener = httpd_listen("127.0.0.2:0", &port, NULL);
    ck_assert_int_ge(listener, 0);
    open_silent_port(port);
    cleanup_free char *url = mem_printf("http://both.test:%d", port);
    cleanup_error struct error *err = NULL;
    struct connection *connection = connection_open(url, NULL, 8000, -1, &err);
    ck_assert_msg(connection, "%s", error_message(err));
    connection_close(connection);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("connection");
    TCase *t = tcase_create("connection");
    tcase_set_timeout(t, 30);
    tcase_add_test(t, a_silent_address_leaves_time_for_the_next);
    suite_add_tcase(s, t);
    return suite_run(s);
}
