/* The table of `skiff status`: each problem has a test that follows its advice, and a row in the
 * manual. The paths are relative to the repository's root. */
#include <glob.h>
#include <regex.h>
#include "common/base/mem.h"
#include "common/base/shell_quote.h"
#include "tools/skiff/base/files.h"
#include "tools/skiff/base/problems.h"
#include "tests/unit/suite.h"

static bool any_file_has_line(const char *files, const char *expression)
{
    regex_t regex;
    glob_t paths;
    ck_assert_int_eq(regcomp(&regex, expression, REG_EXTENDED | REG_NEWLINE | REG_NOSUB), 0);
    ck_assert_msg(glob(files, GLOB_BRACE, NULL, &paths) == 0, "there is no %s", files);
    bool found = false;
    for (size_t i = 0; i < paths.gl_pathc && !found; i++) {
        cleanup_free char *text = file_text(paths.gl_pathv[i]);
        found = text && regexec(&regex, text, 0, NULL, 0) == 0;
    }
    globfree(&paths);
    regfree(&regex);
    return found;
}

START_TEST(a_problem_is_worded_tested_and_documented)
{
    const struct problem *problem = &problem_table[_i];
    ck_assert_msg(problem->name && problem->topic && problem->text, "problem %d has no entry", _i);
    cleanup_free char *call =
        mem_printf("^ *(healthy=[a-z]+ )?cured [a-z]+ ([a-z-]+,)*%s[, ]", problem->name);
    ck_assert_msg(
        any_file_has_line("tests/{integration/*,chaos/machines,platform/vm}/*advice*.sh", call),
        "no test follows the advice for %s; see tests/tools/advice.sh", problem->name);
    cleanup_free char *row = mem_printf("^\\|[^|]*`%s`", problem->name);
    ck_assert_msg(any_file_has_line("docs/tasks/troubleshooting.md", row),
                  "docs/tasks/troubleshooting.md does not list %s", problem->name);
}
END_TEST

START_TEST(an_error_keeps_its_problem)
{
    const char *const *facts = ARGV("a", "b", "c", "d");
    cleanup_error struct error *err = NULL;
    ck_assert(!problem_set(&err, (enum problem_id)_i, facts));
    error_wrap(&err, "context");
    ck_assert_ptr_eq(problem_of(err), &problem_table[_i]);
    ck_assert_ptr_null(strpbrk(err->message, "{}"));
}
END_TEST

START_TEST(facts_are_inserted_as_they_are)
{
    cleanup_error struct error *err = NULL;
    problem_set(&err, PROBLEM_MEMBER_DOWN, ARGV("{2}%s"));
    ck_assert_str_eq(err->message,
                     "{2}%s does not answer; start it, or remove it with `skiff leave {2}%s`");
}
END_TEST

static const char *const quotings[][2] = {
    {"/a/b-1.tar.gz", "/a/b-1.tar.gz"}, {"a b", "'a b'"}, {"it's", "'it'\\''s'"}, {"", "''"}};

START_TEST(words_are_quoted_for_a_shell)
{
    cleanup_free char *quoted = shell_quote(quotings[_i][0]);
    ck_assert_str_eq(quoted, quotings[_i][1]);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("problems");
    TCase *cases = tcase_create("problems");
    tcase_add_loop_test(cases, a_problem_is_worded_tested_and_documented, 0, PROBLEM_COUNT);
    tcase_add_loop_test(cases, an_error_keeps_its_problem, 0, PROBLEM_COUNT);
    tcase_add_test(cases, facts_are_inserted_as_they_are);
    tcase_add_loop_test(cases, words_are_quoted_for_a_shell, 0, ARRAY_LEN(quotings));
    suite_add_tcase(suite, cases);
    return suite_run(suite);
}
