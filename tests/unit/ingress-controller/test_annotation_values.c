/* Values as users of ingress-nginx write them, and what nginx' Lua gets. */
#include <check.h>
#include <string.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/ingress/setting.h"
#include "tests/unit/suite.h"

static const struct {
    struct value_form form;
    const char *text, *want; /* want: JSON; NULL: it is no such value */
} values[] = {
    {{.kind = VALUE_FLAG}, "True", "true"},
    {{.kind = VALUE_FLAG}, "off", "false"},
    {{.kind = VALUE_FLAG}, "yes", NULL},
    {{.kind = VALUE_SECONDS}, "1h", "3600000"},
    {{.kind = VALUE_SECONDS}, "1.5", NULL},
    {{.kind = VALUE_SIZE}, "10Mi", "10485760"},
    {{.kind = VALUE_SIZE}, "8 m", NULL},
    {SETTING_NUMBER(1, 5), "5", "5"},
    {SETTING_NUMBER(1, 5), "6", NULL},
    {SETTING_CHOICE("HTTP,HTTPS"), "https", "\"HTTPS\""},
    {SETTING_CHOICE("HTTP,HTTPS"), "HTTP,", NULL},
    {{.kind = VALUE_NAMES}, " X-A, ,X_b ", "[\"X-A\",\"X_b\"]"},
    {{.kind = VALUE_NAMES}, "X A", NULL},
    {{.kind = VALUE_RANGES},
     "10.1.2.3, fd00::/8",
     "[[\"0a010203\",32],[\"fd000000000000000000000000000000\",8]]"},
    {{.kind = VALUE_RANGES}, "10.1.2.3/33", NULL},
    {{.kind = VALUE_CODES}, "404,503", "[404,503]"},
    {{.kind = VALUE_CODES}, "200", NULL},
    {{.kind = VALUE_URL}, "https://$host/check?a=1", "\"https://$host/check?a=1\""},
    {{.kind = VALUE_URL}, "ftp://a/", NULL},
    {{.kind = VALUE_URL}, "http:///x", NULL},
    {{.kind = VALUE_TARGET}, "/signin", "\"/signin\""},
    {{.kind = VALUE_TARGET}, "//evil.test", NULL},
    {{.kind = VALUE_PATTERN}, "~^http://([^/]+)/(.*)$", "\"~^http://([^/]+)/(.*)$\""},
    {{.kind = VALUE_PATTERN}, "~*^(", NULL},
    {{.kind = VALUE_PATTERN}, "http://$host/", "\"http://$host/\""},
    {{.kind = VALUE_REPLACEMENT}, "off", "false"},
    {{.kind = VALUE_REPLACEMENT}, "/ \"/; HTTPOnly; Secure\"", "[\"/\",\"/; HTTPOnly; Secure\"]"},
    {{.kind = VALUE_REPLACEMENT}, "~*^/.* /", "[\"~*^/.*\",\"/\"]"},
    {{.kind = VALUE_REPLACEMENT}, "'/a b' /c;", "[\"/a b\",\"/c\"]"},
    {{.kind = VALUE_REPLACEMENT}, "/ \"/", NULL},
    {{.kind = VALUE_REPLACEMENT}, "/", NULL},
    {{.kind = VALUE_REPLACEMENT}, "/ /; return 200", NULL},
    {{.kind = VALUE_REFERENCE}, "infra/headers", "\"infra/headers\""},
    {{.kind = VALUE_REFERENCE}, "headers", "\"headers\""},
    {{.kind = VALUE_REFERENCE}, "a/b/c", NULL},
    {{.kind = VALUE_REFERENCE}, "/b", NULL},
};

START_TEST(values_read)
{
    cleanup_json cJSON *value = annotation_value(&values[_i].form, values[_i].text);
    cleanup_free char *got = value ? json_text(value) : NULL;
    char wanted[160];
    ck_assert_msg(values[_i].want ? got && !strcmp(got, values[_i].want) : !got, "%s: %s",
                  values[_i].text, got ? got : "refused");
    ck_assert(*value_form_text(&values[_i].form, wanted, sizeof wanted) != 0);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("values of annotations");
    TCase *t = tcase_create("values");
    tcase_add_loop_test(t, values_read, 0, (int)ARRAY_LEN(values));
    suite_add_tcase(s, t);
    return suite_run(s);
}
