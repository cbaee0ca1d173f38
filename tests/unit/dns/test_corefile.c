/* Reading a Corefile: its syntax, imports and files, and the messages for what is wrong with it. */
#include "tests/unit/dns/corefile.h"
#include "tests/unit/suite.h"

#define LINE(number)  "Corefile: line " #number ": "
#define ERROR(number) "error: " LINE(number)

static const struct {
    const char *text, *message;
} messages[] = {
    {"", ERROR(1) "there is no server block"},
    {"\n. {\n log", ERROR(2) "\"{\" is not closed"},
    {". {\n}\n}", ERROR(3) "\"}\" closes no block"},
    {"{\n}", ERROR(1) "\"{\" must follow a zone or a directive"},
    {". {\n log \"a\n}", ERROR(2) "a quotation mark is not closed"},
    {". { a { a { a { a { a { a { a { a {", ERROR(1) "blocks are nested too deeply"},
    {". {\n}\nloop", ERROR(3) "\"loop\" is outside a server block"},
    {"a {\n}\nb A.:53 {\n}", ERROR(3) "the zone a. already has a server block"},
    {"a..b {\n}", ERROR(1) "\"a..b\" is not a zone"},
    {". {\n cache\n cache\n}", ERROR(3) "a server block may have cache only once"},
    {". { cache 0 }", ERROR(1) "cache needs a number from 1 to 2147483647"},
    {". { cache { disable all } }", ERROR(1) "disable needs success or denial"},
    {". { forward . }", ERROR(1) "forward needs 2 arguments"},
    {". { forward . 192.0.2 }", ERROR(1) "\"192.0.2\" is not ADDRESS, ADDRESS:PORT or a file"},
    {". { forward . /none }", ERROR(1) "/none does not exist"},
    {". { forward . ::1 ::2 ::3 ::4 ::5 ::6 ::7 ::8 ::9 }",
     ERROR(1) "there are more than 8 servers"},
    {". { forward . ::1 { policy best } }",
     ERROR(1) "policy needs random, round_robin or sequential"},
    {". { kubernetes a { pods all } }", ERROR(1) "pods needs disabled, insecure or verified"},
    {". { kubernetes a { ttl 3601 } }", ERROR(1) "ttl needs a number from 0 to 3600"},
    {". { kubernetes ip6.arpa }", ERROR(1) "kubernetes needs a zone that is not a reverse zone"},
    {". { log { class some } }", ERROR(1) "a class is success, denial, error or all"},
    {". { rewrite stop }", ERROR(1) "rewrite needs a rule"},
    {". { rewrite name a }", ERROR(1) "rewrite name needs FROM and TO"},
    {". { rewrite name like a b }",
     ERROR(1) "\"like\" is not exact, prefix, suffix, substring or regex"},
    {". { rewrite name exact a b c }", ERROR(1) "\"c\" is one argument too many"},
    {". { rewrite name exact a b answer name c }",
     ERROR(1) "answer needs auto, or name or value with FROM and TO"},
    {". { rewrite name regex (a) {2} }", ERROR(1) "the regular expression has no group 2"},
    {". { rewrite name regex (a b }",
     ERROR(1) "\"(a\" is not a regular expression: missing closing parenthesis"},
    {". { template IN B }", ERROR(1) "template needs a class and a type, such as IN A"},
    {". { template IN A { rcode BAD } }", ERROR(1) "rcode needs a response code, such as NXDOMAIN"},
    {". { import none }", ERROR(1) "/etc/coredns/none does not exist"},
    {". { import /*/* }", ERROR(1) "a pattern may have only one wildcard, \"*\""},
    {". { import / }", ERROR(1) "/ is not a regular file"},
    {"import Corefile", ERROR(1) "imports are nested more than 8 deep"},
    {"(a) {\n}\n(a) {\n}", ERROR(3) "the snippet (a) is defined twice"},

    {". {\n autopath @kubernetes\n acl {\n block\n }\n}",
     LINE(2) "the directive autopath is not supported|" LINE(
         3) "the directive acl is not supported"},
    {".:5353 tls://a {\n}",
     LINE(1) ".:5353 is not served; only plain DNS on port 53 is supported|" LINE(
         1) "tls://a is not served; only plain DNS on port 53 is supported"},
    {". {\n view inside\n}\n. {\n}",
     LINE(2) "view is not supported, so its server block is not used"},
    {". { forward . tls://192.0.2.1 }",
     LINE(1) "tls://192.0.2.1 is not used, because only plain DNS is supported|" LINE(
         1) "forward has no usable server, so its queries fail"},
    {". { forward . ::1 {\n expire 1s } }",
     LINE(2) "the option expire of forward is not supported"},
    {". { kubernetes a {\n noendpoints } }",
     LINE(2) "the option noendpoints of kubernetes is not supported"},
    {". { cache { success 100 5 } }", LINE(1) "of success, only the maximum TTL has an effect"},
    {". { log . {combined} }", LINE(1) "log supports only its default format"},
    {". { rewrite edns0 subnet set 24 56 }", LINE(1) "rewrite edns0 is not supported"},
    {". { rewrite name suffix a b answer value c d }", LINE(1) "answer value is not supported"},
    {". { hosts /none { reload 0 } }",
     LINE(1) "reloading cannot be turned off|" LINE(1) "/none does not exist"},
    {". { hosts /none {\n 192.0.2 a } }",
     LINE(1) "/none does not exist|" LINE(
         2) "\"192.0.2\" is neither an address with names nor a known option"},
    {". { template IN A { answer \"{{ .Remote }}\" } }",
     LINE(1) "the template is not used, because of an unsupported action in \"{{ .Remote }}\""},
    {". { health :81 { lameduck 9s } }", LINE(1) "the argument :81 of health has no effect|" LINE(
                                             1) "lameduck has no effect; use the flag --lameduck"},
    {". { errors { stacktrace } }", LINE(1) "the option stacktrace of errors is not supported"},
    {"\xef\xbb\xbf# comment\r\n.\r\n{\r\n ready :8181 # another\r\n reload 10s\r\n loadbalance round_robin\r\n}\r\n",
     ""},
};

START_TEST(problems_are_named_with_their_line)
{
    EXPECT_LOAD(messages[_i].text, messages[_i].message);
}
END_TEST

START_TEST(the_longest_zone_chooses_the_block)
{
    ck_assert_int_eq(setenv("SERVER", "192.0.2.1", 1), 0);
    EXPECT_LOAD("a.test, B.test.:53,\n dns://c.test { forward . {$SERVER}:1 }\n"
                "x.a.test 10.2.0.0/15 fd00::/8 { forward . dns://192.0.2.1:2 }\n"
                "empty.test { loop }",
                "");
    EXPECT("a.test", A, "a.test. to 1");
    EXPECT("w.b.test", A, "w.b.test. to 1");
    EXPECT("c.test", A, "c.test. to 1");
    EXPECT("w.x.a.test", A, "w.x.a.test. to 2");
    EXPECT("1.0.3.10.in-addr.arpa", PTR, "1.0.3.10.in-addr.arpa. to 2");
    EXPECT("1.0.4.10.in-addr.arpa", PTR, "REFUSED");
    EXPECT("0.d.f.ip6.arpa", PTR, "0.d.f.ip6.arpa. to 2");
    EXPECT("empty.test", A, "SERVFAIL");
    EXPECT("aa.test", A, "REFUSED");
}
END_TEST

START_TEST(imports_take_snippets_keys_and_files)
{
    write_file("/etc/coredns", "b.server", "stale { forward . ::1 }");
    write_file("/etc/coredns", "c.server", "c { import upstream }");
    write_file("/etc/more", "1.conf", "rewrite name a first\nwhoami");
    write_file("/etc/more", "2.conf", "import nested");
    write_file("/etc/more", "nested", "rewrite name a second\nrewrite name n third");
    json_map_set_str(keys, "b.server", "b { import upstream }");
    EXPECT_LOAD("(upstream) { forward . 192.0.2.1:7 }\n"
                "import *.server\n"
                ". {\n import ../more/*.conf\n import /none/*\n forward . /etc/resolv.conf\n}",
                "/etc/more/1.conf: line 2: the directive whoami is not supported");
    EXPECT("b", A, "b. to 7");
    EXPECT("c", A, "c. to 7");
    EXPECT("stale", A, "stale. to node");
    EXPECT("a", A, "first. to node");
    EXPECT("n", A, "third. to node");
}
END_TEST

START_TEST(changes_of_files_are_noticed)
{
    EXPECT_LOAD(". { forward . /etc/resolv.conf }", "");
    ck_assert_uint_eq(files.hashes.count, 0);
    write_file("/etc/coredns", "Corefile", ". {\n import /more/*\n hosts /hosts\n}");
    EXPECT_LOAD(NULL, LINE(3) "/hosts does not exist");
    ck_assert(!corefile_files_changed(&files));
    write_file("", "hosts", "192.0.2.1 a");
    ck_assert(corefile_files_changed(&files));
    EXPECT_LOAD(NULL, "");
    write_file("", "hosts", "192.0.2.2 a");
    ck_assert(corefile_files_changed(&files));
    EXPECT_LOAD(NULL, "");
    write_file("/more", "new", "log");
    ck_assert(corefile_files_changed(&files));
}
END_TEST

static const struct {
    const char *before, *repeated; /* with a number */
    int times;
    const char *after, *message;
} limits[] = {
    {". {\n", "#%01000d\n", 2100, "}", "have more than 2 MiB"},
    {". { unknown", " %d", 100000, " }", "more than 100000 words"},
    {". {\n", "rewrite name a%d b\n", 1001, "}", "more than 1000 directives"},
    {". {\n", "forward a%d ::1\n", 129, "}", "more than 128 forward directives"},
    {"", "a%d ", 2001, "{ }", "more than 2000 zones"},
    {". {\n", "import /a%d/*\n", 257, "}", "more than 256 files"},
    {". { hosts { ::1", " a%d", 25001, " } }", "more than 50000 names and records"},
    {"(a) { unknown }\n(b) {\n", "import a # %d\n", 300,
     "}\n(c) {\nimport b\nimport b\nimport b\nimport b\nimport b\n}\n"
     "(d) {\nimport c\nimport c\nimport c\nimport c\nimport c\n}\n. {\nimport d\nimport d\nimport d\nimport d\nimport d\n}",
     "more than 100000 words"},
    {". {\n", "unknown%d\n", 60, "}", "unknown49 is not supported|further warnings are left out"},
};

START_TEST(limits_are_kept)
{
    cleanup_buf struct buf text = {0};
    buf_adds(&text, limits[_i].before);
    for (int i = 0; i < limits[_i].times; i++)
        buf_printf(&text, limits[_i].repeated, i);
    buf_adds(&text, limits[_i].after);
    cleanup_free char *message = load(text.data);
    ck_assert_msg(strstr(message, limits[_i].message), "%.300s", message);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("corefile");
    TCase *cases = tcase_create("corefile");
    tcase_set_timeout(cases, 60);
    tcase_add_checked_fixture(cases, setup, teardown);
    tcase_add_loop_test(cases, problems_are_named_with_their_line, 0, ARRAY_LEN(messages));
    tcase_add_test(cases, the_longest_zone_chooses_the_block);
    tcase_add_test(cases, imports_take_snippets_keys_and_files);
    tcase_add_test(cases, changes_of_files_are_noticed);
    tcase_add_loop_test(cases, limits_are_kept, 0, ARRAY_LEN(limits));
    suite_add_tcase(suite, cases);
    return suite_run(suite);
}
