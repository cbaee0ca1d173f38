/* Links of proxied pages. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/subresources/html_links.h"
#include "tests/unit/apiserver/kinds.h"
#include "tests/unit/suite.h"

static void becomes(const char *page, const char *want)
{
    for (size_t piece = 1; piece <= strlen(page) + 1; piece++) { /* however it arrives */
        cleanup_buf struct buf out = {0};
        struct html_links h = {.prefix = "/p/proxy", .server = "http://10.0.0.1:80"};
        for (size_t at = 0; at < strlen(page); at += piece) {
            size_t n = strlen(page) - at;
            html_links_feed(&h, page + at, n < piece ? n : piece, &out);
        }
        html_links_end(&h, &out);
        ck_assert_str_eq(buf_str(&out), want);
    }
}

START_TEST(paths_from_the_root)
{
    becomes("<a href=\"/x\">y</a>", "<a href=\"/p/proxy/x\">y</a>");
    becomes("<!DOCTYPE html><A class=b\nHREF = '/x?y=/z#q' id=c >", "<!DOCTYPE html><A class=b\nHREF = '/p/proxy/x?y=/z#q' id=c >");
    becomes("<img src=/a.png /><br/><form action=\"/\" method=post>", "<img src=/p/proxy/a.png /><br/><form action=\"/p/proxy/\" method=post>");
    becomes("<a href=\"http://10.0.0.1:80/x\"><a href=\"http://10.0.0.1:80\">", "<a href=\"/p/proxy/x\"><a href=\"/p/proxy/\">");
    becomes("<link rel=\"a>b\" href=\"/x\">", "<link rel=\"a>b\" href=\"/p/proxy/x\">");
    becomes("<script src=\"/x.js\"></script><a href=\"/x\">", "<script src=\"/p/proxy/x.js\"></script><a href=\"/p/proxy/x\">");
}
END_TEST

START_TEST(what_stays)
{
    static const char *const same[] = {
        "<a href=\"x\"><a href=\"//elsewhere/x\"><a href=\"http://elsewhere/x\"><a href=\"http://10.0.0.1:8080/x\">",
        "<a href=\"/p/proxy/x\"><a href=\"#x\"><a href=\"\"><a href><a title=\"/x\"><p href=\"/x\">",
        "1 < 2 <a> <!-- <a href=\"/x\"> -- --> <!----> <",
        "<script>if (a<b) s = '<a href=\"/x\"></scripts>';</script>",
        "<a href=\"/unfinished",
        "",
    };
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        becomes(same[i], same[i]);
    becomes("<a href=\"/p/proxyx\">", "<a href=\"/p/proxy/p/proxyx\">");
    becomes("<style>a<b</STYLE ><a href=/y>", "<style>a<b</STYLE ><a href=/p/proxy/y>");
    becomes("<!-- x ---><a href='/y'>", "<!-- x ---><a href='/p/proxy/y'>");
}
END_TEST

START_TEST(an_endless_tag)
{
    cleanup_buf struct buf out = {0};
    struct html_links h = {.prefix = "/p", .server = ""};
    html_links_feed(&h, "<a ", 3, &out);
    size_t n = 3;
    for (int i = 0; i < 20000; i++, n += 10)
        html_links_feed(&h, "0123456789", 10, &out);
    ck_assert_uint_gt(out.len, 100000); /* it is not kept */
    html_links_end(&h, &out);
    ck_assert_uint_eq(out.len, n);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("html links");
    TCase *t = tcase_create("all");
    tcase_add_test(t, paths_from_the_root);
    tcase_add_test(t, what_stays);
    tcase_add_test(t, an_endless_tag);
    suite_add_tcase(s, t);
    return suite_run(s);
}
