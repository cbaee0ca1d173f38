/* Chooses one error from a log. Programs log harmless errors too, so only this one is compared
 * with known causes: an error that the program has outlived is not why it exited, and one that has
 * stopped is not why it fails now. */
#include "tools/flow/client/patterns.h"
#include "tools/flow/diagnosis/log.h"

enum {
    REORDER_MS = 20, /* standard output and standard error may overtake each other */
    FLUSH_MS = 100,
    SAME_MOMENT_MS = 700,
    NEAR_MS = 2000,
    PAUSE_MS = 15000,
    RECENT_MS = 360000, /* longer than the longest back-off of a container */
    LINES_AFTER_ERROR = 8,
    IN_A_ROW = 3,
};

PATTERN(
    tolerance,
    "optional|continuing|carrying on|falling back|fall ?back|using (the )?(built.in |cached )?(default|cache|value)"
    "|non-fatal|harmless|ignor(ed|ing)|skipp(ed|ing)|(running|serving|on) without|\\b(tracing|telemetry|metrics) (is |are )?(off|disabled)");

#define FAILURE                                                                                    \
    "^.*(refused|timed? ?out|unreachable|unavailable|no route|bad address|ENOTFOUND|EAI_AGAIN|NXDOMAIN|no such host|resol(ve|ution)|not known|unknown ?host|host not found|translate host|(can.?t|not|failed to|unable to) (connect|reach)|waiting for|no response|fetch failed|^Terminated).*"

bool is_network_error(const char *text)
{
    PATTERN(failure, FAILURE);
    return pattern_test(&failure, text);
}

bool is_vague_error(const char *text)
{
    PATTERN(
        summary,
        "giving up|exit(ing|ed)|abort(ing|ed)|shut(ting)? down|terminat|\\bbye\\b|retry|\\bfailed\\W*$|internal server error"
        "|(failed to|cannot|could not|unable to) (start|continue)\\W*$|exit (code|status)|(config\\w* file .*) contains errors");
    PATTERN(
        specific,
        "denied|refused|no such|not (set|found)|invalid|missing|unknown|authentication|verif|\\w+Error: |due to|because");
    return pattern_test(&summary, text) && !pattern_test(&specific, text);
}

/* Such a line only sums up the one before it. */
static bool is_summary(const struct log_line *line)
{
    return is_vague_error(line->text);
}

static bool is_filler(const struct log_line *line)
{
    return line->kind == LINE_FRAME || line->kind == LINE_DETAIL;
}

static const struct log_line *skip_summaries(const struct log *log, const struct log_line *error)
{
    for (const struct log_line *line = error; line > log->lines && is_summary(error);) {
        line--;
        if (is_filler(line))
            continue;
        if (line->kind < LINE_WARNING || line->shape == error->shape ||
            error->time_ms - line->time_ms > SAME_MOMENT_MS || pattern_test(&tolerance, line->text))
            break;
        error = line;
    }
    return error;
}

static struct logged_error describe(const struct log *log, const struct log_line *line)
{
    struct logged_error error = {
        .line = line->text, .kind = line->kind, .count = 1, .time_ms = line->time_ms};
    cleanup_buf struct buf passage = {0};
    buf_printf(&passage, "%s\n", line->text);
    int others = 0;
    for (const struct log_line *next = line + 1; next < log->lines + log->count; next++) {
        if (next->time_ms - line->time_ms > SAME_MOMENT_MS || next->shape == line->shape ||
            others == LINES_AFTER_ERROR / 2)
            break;
        /* Another error is another matter, unless one of the two only sums up the other. */
        if (next->kind >= LINE_WARNING && !is_summary(next) && !is_summary(line) &&
            !pattern_occurs(next->text, "^caused by") && !pattern_test(&tolerance, next->text))
            break;
        others += !is_filler(next);
        if (next->kind != LINE_FRAME)
            buf_printf(&passage, "%s\n", next->text);
        if (!error.detail && next->kind == LINE_DETAIL &&
            (next == line + 1 || pattern_occurs(next->text, "^>>>|\\[cause\\]")))
            error.detail = next->text + strspn(next->text, " ");
    }
    snprintf(error.passage, sizeof error.passage, "%s", passage.data);
    /* Python prints the stack above the error, and most others below it. */
    for (int at = (int)(line - log->lines) - 1, end = at + 2; at <= end; at++)
        error.has_stack |= at >= 0 && at < log->count && log->lines[at].kind == LINE_FRAME &&
                           *log->lines[at].text == ' ';
    error.is_tolerated = pattern_test(&tolerance, error.passage);
    if (line > log->lines && line[-1].kind <= LINE_SUCCESS &&
        line->time_ms - line[-1].time_ms <= REORDER_MS)
        error.is_tolerated |= pattern_test(&tolerance, line[-1].text);
    return error;
}

/* A program that rejects its arguments says why before its help text. */
static int end_before_usage(const struct log *log)
{
    for (int i = log->count - 1; i > 0; i--)
        if (strncasecmp(log->lines[i].text, "usage", strlen("usage")) == 0 &&
            !strstr(log->lines[log->count - 1].text, "error"))
            return i + 1;
    return log->count;
}

/* Of the errors in a program's last moment, an exception is what has ended it. The others may be
 * earlier lines from a buffer. */
static struct logged_error describe_fatal(const struct log *log, const struct log_line *last)
{
    struct logged_error error = describe(log, skip_summaries(log, last));
    for (const struct log_line *line = last;
         line > log->lines && last->time_ms - line[-1].time_ms <= FLUSH_MS;) {
        if ((--line)->kind != LINE_ERROR)
            continue;
        struct logged_error earlier = describe(log, line);
        if (text_after(error.line, "Caused by")) {
            /* Java's innermost cause often lacks the context. */
            size_t length = strlen(error.passage);
            snprintf(error.passage + length, sizeof error.passage - length, "%s\n", line->text);
            error.detail = line->text;
            break;
        }
        if (!error.has_stack && earlier.has_stack && !earlier.is_tolerated) {
            earlier.detail = error.line;
            return earlier;
        }
    }
    return error;
}

struct logged_error last_error(const struct log *log)
{
    const struct log_line *last = NULL;
    bool has_succeeded = false;
    for (int i = log ? end_before_usage(log) - 1 : -1, passed = 0;
         i >= 0 && passed < LINES_AFTER_ERROR; i--) {
        const struct log_line *line = &log->lines[i];
        if (is_filler(line))
            continue;
        /* A program's buffered output follows its last error. */
        int64_t allowed_ms = has_succeeded ? FLUSH_MS : SAME_MOMENT_MS;
        if (last && !is_summary(last) &&
            (last->time_ms - line->time_ms > allowed_ms || pattern_test(&tolerance, line->text)))
            break;
        if (line->kind == LINE_ERROR) {
            struct logged_error error = describe_fatal(log, line);
            error.kind = LINE_ERROR;
            return error;
        }
        if (line->kind == LINE_SUCCESS && last && last->kind != LINE_SUCCESS)
            break;
        has_succeeded |= line->kind == LINE_SUCCESS;
        last = last && !is_summary(last) ? last : line;
        passed++;
    }
    return last ? describe(log, last) : (struct logged_error){0};
}

static bool is_attempt(const struct log_line *line)
{
    PATTERN(attempt, "\\b(?!no|some|any|every)\\w{2,}ing\\b|attempt|retry");
    return line->kind != LINE_SUCCESS &&
           (line->kind != LINE_PLAIN || pattern_test(&attempt, line->text));
}

/* Counts the occurrences up to this one, and looks at what lies between and after them. */
static void measure(const struct log *log, const struct log_line *last, int64_t now_ms,
                    struct logged_error *error)
{
    int64_t first_ms = last->time_ms;
    bool has_moved_on = false, has_succeeded = false;
    error->count = 0;
    for (int i = log->count - 1; i >= 0 && now_ms - log->lines[i].time_ms < RECENT_MS; i--) {
        const struct log_line *line = &log->lines[i];
        if (line->shape == last->shape) {
            error->count++;
            first_ms = line->time_ms;
        } else if (error->count < IN_A_ROW && !is_attempt(line)) {
            has_succeeded = true;
            has_moved_on |= !error->count && (line->kind == LINE_SUCCESS ||
                                              line->time_ms - last->time_ms > REORDER_MS);
            error->has_successes |= line->kind == LINE_SUCCESS && error->count == 1;
        }
    }
    int64_t interval_ms = error->count > 1 ? (last->time_ms - first_ms) / (error->count - 1) : 0,
            quiet_ms = now_ms - last->time_ms;
    error->is_ongoing = quiet_ms <= 3 * interval_ms / 2 + (has_moved_on ? 0 : PAUSE_MS);
    error->is_constant = error->count >= IN_A_ROW && !has_succeeded;
    error->is_last = !has_moved_on;
    error->seconds_ago = quiet_ms / 1000;
    error->has_successes &= error->count > 1;
}

static int weight_of(const struct logged_error *error, const struct log_line *line)
{
    enum { MANY = 5 };
    int weight = error->count > 1 ? error->is_ongoing || error->is_last : error->is_ongoing;
    weight = 2 * weight + (error->is_ongoing || error->is_last);
    weight = 2 * weight + !error->is_tolerated;
    weight = 3 * weight + (error->kind == LINE_ERROR ? 2 : error->kind == LINE_WARNING);
    weight = 2 * weight + !is_summary(line);
    return (MANY + 1) * weight + (error->count < MANY ? error->count : MANY);
}

struct logged_error recurring_error(const struct log *log, int64_t now, int64_t near_ms)
{
    struct logged_error best = {0};
    int best_weight = 0;
    for (int i = log ? log->count - 1 : -1; i >= 0; i--) {
        const struct log_line *line = &log->lines[i];
        if (line->kind < LINE_WARNING ||
            (near_ms ? llabs(line->time_ms - near_ms) > NEAR_MS
                     : now * 1000 - line->time_ms >= RECENT_MS || log_repeats_later(log, i)))
            continue;
        struct logged_error error = describe(log, line);
        measure(log, line, near_ms ? near_ms : now * 1000, &error);
        int weight = weight_of(&error, line);
        /* Of two lines about one failure, the longer says more. */
        if (weight > best_weight || (best.line && !best.has_stack && weight == best_weight &&
                                     best.time_ms - error.time_ms <= SAME_MOMENT_MS &&
                                     strlen(error.line) > strlen(best.line))) {
            best = error;
            best_weight = weight;
        }
    }
    return best;
}

bool log_ends_tolerant(const struct log *log)
{
    for (int i = log ? log->count - 1 : -1; i >= 0 && i >= log->count - IN_A_ROW; i--)
        if (pattern_test(&tolerance, log->lines[i].text))
            return true;
    return false;
}
