/* The `pattern` of strings in structural schemas. Kubernetes has RE2's syntax, in Go's variant
 * (https://github.com/google/re2/wiki/Syntax). Matching is done by PCRE2, which accepts more, so a
 * scan first finds what RE2 would refuse. A match that backtracks too much is done again with
 * PCRE2's DFA matcher. */
#define PCRE2_CODE_UNIT_WIDTH 8
#include <ctype.h>
#include <pcre2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/structural/structural.h"
#include "common/json.h"
#include "common/mem.h"

enum { REPEAT_MAX = 1000, CAUSE_MAX = 60 };

/* --- what RE2 refuses --- */

struct scan {
    const char *at;
    const char *what, *from,
        *to; /* what is wrong, and the piece that is shown; what NULL: nothing */
};

static bool refuse(struct scan *s, const char *what, const char *from, const char *to)
{
    s->what = what;
    s->from = from;
    s->to = to;
    return false;
}

/* From a backslash to behind what it escapes. */
static bool scan_escape(struct scan *s, bool in_class)
{
    const char *from = s->at++;
    char c = *s->at;
    if (!c)
        return refuse(s, "trailing backslash at end of expression", from, from);
    s->at++;
    if (c == 'Q' && !in_class) {
        const char *end = strstr(s->at, "\\E");
        s->at = end ? end + 2 : s->at + strlen(s->at);
        return true;
    }
    bool octal = c >= '1' && c <= '7' && *s->at >= '0' && *s->at <= '7';
    if (!isalnum((unsigned char)c) || c == '0' || octal ||
        strchr(in_class ? "afnrtvxdDsSwWpP" : "afnrtvxdDsSwWpPAbBz", c))
        return true;
    return refuse(s, "invalid escape sequence", from, s->at);
}

static bool scan_class(struct scan *s)
{
    const char *from = s->at++;
    s->at += *s->at == '^';
    for (bool first = true; *s->at && (first || *s->at != ']'); first = false) {
        const char *end = !strncmp(s->at, "[:", 2) ? strstr(s->at + 2, ":]") : NULL;
        if (end)
            s->at = end + 2;
        else if (*s->at != '\\')
            s->at++;
        else if (!scan_escape(s, true))
            return false;
    }
    if (!*s->at)
        return refuse(s, "missing closing ]", from, s->at);
    s->at++;
    return true;
}

/* Behind "(?": a name, or flags. */
static bool scan_group(struct scan *s)
{
    const char *from = s->at;
    s->at += 2;
    if (!strncmp(s->at, "P<", 2) || *s->at == '<') {
        s->at += *s->at == 'P' ? 2 : 1;
        const char *name = s->at;
        while (isalnum((unsigned char)*s->at) || *s->at == '_')
            s->at++;
        if (*s->at == '>' && s->at > name) {
            s->at++;
            return true;
        }
        const char *end = strchr(s->at, '>');
        return refuse(s, "invalid named capture", from, end ? end + 1 : from + strlen(from));
    }
    while (*s->at && strchr("imsU-", *s->at))
        s->at++;
    if (*s->at == ':' || *s->at == ')') {
        s->at++;
        return true;
    }
    return refuse(s, "invalid or unsupported Perl syntax", from, *s->at ? s->at + 1 : s->at);
}

/* "{2}", "{2,}", "{2,3}"; anything else stands for itself. */
static const char *end_of_count(const char *p, long *most)
{
    char *end;
    if (*p != '{' || !isdigit((unsigned char)p[1]))
        return NULL;
    *most = strtol(p + 1, &end, 10);
    if (*end == ',') {
        end++;
        if (isdigit((unsigned char)*end)) {
            long second = strtol(end, &end, 10);
            *most = second > *most ? second : *most;
        }
    }
    return *end == '}' ? end + 1 : NULL;
}

/* An operator like "*", and that none follows it. */
static bool scan_repetition(struct scan *s, const char *end, const char **before)
{
    const char *from = s->at;
    s->at = end + (*end == '?');
    if (*before)
        return refuse(s, "invalid nested repetition operator", *before, s->at);
    *before = from;
    return true;
}

static bool scan(struct scan *s)
{
    const char *repeated = NULL; /* the operator that ends here */
    while (*s->at) {
        long most = 0;
        const char *counted = end_of_count(s->at, &most);
        if (counted && most > REPEAT_MAX)
            return refuse(s, "invalid repeat count", s->at, counted);
        if (counted || strchr("*+?", *s->at)) {
            if (!scan_repetition(s, counted ? counted : s->at + 1, &repeated))
                return false;
            continue;
        }
        repeated = NULL;
        if (*s->at == '(' && s->at[1] == '*')
            return refuse(s, "missing argument to repetition operator", s->at + 1, s->at + 2);
        bool ok = *s->at == '\\'                     ? scan_escape(s, false)
                  : *s->at == '['                    ? scan_class(s)
                  : *s->at == '(' && s->at[1] == '?' ? scan_group(s)
                                                     : (s->at++, true);
        if (!ok)
            return false;
    }
    return true;
}

/* --- PCRE2 --- */

static pcre2_code *compile(const char *pattern, int *code)
{
    PCRE2_SIZE at;
    return pcre2_compile((PCRE2_SPTR)pattern, PCRE2_ZERO_TERMINATED,
                         PCRE2_UTF | PCRE2_DOLLAR_ENDONLY | PCRE2_NEVER_BACKSLASH_C, code, &at,
                         NULL);
}

/* PCRE2's error in Go's words, where Go has them. */
static void explain(const char *pattern, int code, char why[PATTERN_ERROR_MAX])
{
    const char *text = code == PCRE2_ERROR_MISSING_CLOSING_PARENTHESIS     ? "missing closing )"
                       : code == PCRE2_ERROR_UNMATCHED_CLOSING_PARENTHESIS ? "unexpected )"
                       : code == PCRE2_ERROR_QUANTIFIER_INVALID
                           ? "missing argument to repetition operator"
                       : code == PCRE2_ERROR_CLASS_RANGE_ORDER ? "invalid character class range"
                                                               : NULL;
    PCRE2_UCHAR own[CAUSE_MAX * 2];
    if (text) {
        snprintf(why, PATTERN_ERROR_MAX, "error parsing regexp: %s: `%.*s`", text, CAUSE_MAX,
                 pattern);
        return;
    }
    pcre2_get_error_message(code, own, sizeof own);
    snprintf(why, PATTERN_ERROR_MAX, "error parsing regexp: %s", (const char *)own);
}

bool pattern_compiles(const char *pattern, char why[PATTERN_ERROR_MAX])
{
    struct scan s = {.at = pattern};
    if (!scan(&s)) {
        int shown = s.to - s.from > CAUSE_MAX ? CAUSE_MAX : (int)(s.to - s.from);
        snprintf(why, PATTERN_ERROR_MAX, "error parsing regexp: %s: `%.*s`", s.what, shown, s.from);
        return false;
    }
    int code;
    pcre2_code *re = compile(pattern, &code);
    if (!re)
        explain(pattern, code, why);
    pcre2_code_free(re);
    return re;
}

/* Follows all ways at once, as RE2 does: for patterns with which the quicker way does not come to
 * an end. */
static bool matches_in_step(const pcre2_code *re, const struct buf *text, pcre2_match_data *match)
{
    enum { WORKSPACE = 20000 };
    cleanup_free int *space = mem_alloc(WORKSPACE * sizeof *space);
    return pcre2_dfa_match(re, (PCRE2_SPTR)buf_str(text), text->len, 0, PCRE2_DFA_SHORTEST, match,
                           NULL, space, WORKSPACE) >= 0;
}

bool pattern_matches(const char *pattern, const char *text)
{
    enum { STEPS_MAX = 50000, HEAP_MAX_KIB = 4096 };
    int code;
    pcre2_code *re = compile(pattern, &code);
    if (!re)
        return true; /* what cannot be read refuses nothing; the definition was refused */
    cleanup_buf struct buf bytes = {0};
    json_add_bytes_of_text(&bytes, text);
    pcre2_match_context *context = pcre2_match_context_create(NULL);
    pcre2_match_data *match = pcre2_match_data_create(1, NULL);
    pcre2_set_match_limit(context, STEPS_MAX);
    pcre2_set_heap_limit(context, HEAP_MAX_KIB);
    code = pcre2_match(re, (PCRE2_SPTR)buf_str(&bytes), bytes.len, 0, 0, match, context);
    bool found = code >= 0;
    if (code == PCRE2_ERROR_MATCHLIMIT || code == PCRE2_ERROR_HEAPLIMIT)
        found = matches_in_step(re, &bytes, match);
    pcre2_match_data_free(match);
    pcre2_match_context_free(context);
    pcre2_code_free(re);
    return found;
}
