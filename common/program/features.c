/* Decides each feature gate from the table in feature_gates.def, the emulated version and the
 * flags. Kubernetes refuses to start with a gate that is unknown or locked. Here that is a warning,
 * so that a configuration written for another version still starts. */
#include "common/program/features.h"
#include <stdio.h>
#include <stdlib.h>
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/names.h"
#include "common/base/text.h"
#include "common/program/switches.h"
#include "common/program/unenforced.h"

enum support { SWITCHED, ALWAYS_ON, MISSING, INTERNAL };
enum stage { STAGE_UNKNOWN, STAGE_ALPHA, STAGE_BETA, STAGE_STABLE, STAGE_COUNT };

static const struct gate {
    char name[58]; /* not a pointer, so that the table needs no relocations */
    uint8_t support, alpha, beta, stable, on, locked;
    bool protective;
} gates[FEATURE_COUNT] = {
    [FEATURE_NONE] = {.on = OLDEST_MINOR},
#define GATE(gate, how, ...) [FEATURE_##gate] = {.name = #gate, .support = (how), __VA_ARGS__},
#include "common/program/feature_gates.def"
#undef GATE
};

struct feature_flags feature_flags;
static int minor = KUBERNETES_MINOR;
static char version[24] = KUBERNETES_VERSION;
static bool inverted[FEATURE_COUNT]; /* differs from its default */
static bool is_configured;

bool version_reached(int since)
{
    return since && since <= minor;
}

static enum stage stage_of(const struct gate *gate)
{
    if (version_reached(gate->stable))
        return STAGE_STABLE;
    if (version_reached(gate->beta))
        return STAGE_BETA;
    return version_reached(gate->alpha) ? STAGE_ALPHA : STAGE_UNKNOWN;
}

int emulated_minor(void)
{
    return minor;
}

const char *emulated_version(void)
{
    return version;
}

bool feature_enabled(enum feature feature)
{
    return version_reached(gates[feature].on) != inverted[feature];
}

const char *feature_name(enum feature feature)
{
    return gates[feature].name;
}

bool feature_is_missing(enum feature feature)
{
    return gates[feature].support == MISSING;
}

int emulated_version_parse(const char *text, struct error **err)
{
    const char *number = text_after(text, "kube=") ? text_after(text, "kube=") : text;
    for (int candidate = OLDEST_MINOR; candidate <= KUBERNETES_MINOR; candidate++) {
        cleanup_free char *name = mem_printf("1.%d", candidate);
        const char *patch = text_after(number + (*number == 'v'), name);
        if (patch && (!*patch || same_text(patch, ".x") ||
                      (*patch == '.' && patch[1] && !patch[1 + strspn(patch + 1, "0123456789")])))
            return candidate;
    }
    error_setf(err, "Skiff emulates Kubernetes 1.%d to 1.%d, not \"%.60s\"", OLDEST_MINOR,
               KUBERNETES_MINOR, text);
    return 0;
}

/* Sets a gate as far as that is possible. Returns why it will not do what it says, or NULL. */
static const char *set_gate(enum feature feature, bool value)
{
    const struct gate *gate = &gates[feature];
    bool differs = value != version_reached(gate->on);
    if (stage_of(gate) == STAGE_UNKNOWN)
        return "not a gate of this version";
    if (differs && version_reached(gate->locked))
        return "locked to its default in this version";
    if (gate->support == ALWAYS_ON && !value)
        return "Skiff cannot turn this feature off";
    inverted[feature] = differs;
    if (gate->support == MISSING && value)
        return "Skiff lacks this feature";
    return gate->support == INTERNAL && differs ? "has no meaning in Skiff" : NULL;
}

static void note_problem(struct buf *problems, const char *name, bool value, const char *why)
{
    buf_printf(problems, "%s%s=%s (%s)", problems->len ? ", " : "", name, value ? "true" : "false",
               why);
}

/* AllAlpha and AllBeta. */
static void set_stage(enum stage stage, const cJSON *setting, struct buf *problems)
{
    bool value = cJSON_IsTrue(setting), complete = true;
    for (enum feature feature = FEATURE_NONE; setting && feature < FEATURE_COUNT; feature++)
        if (stage_of(&gates[feature]) == stage && value != version_reached(gates[feature].on) &&
            set_gate(feature, value))
            complete = false;
    if (!complete)
        note_problem(problems, setting->string, value,
                     "Skiff can switch only some of these features");
}

static enum feature find_gate(const char *name)
{
    enum feature feature = FEATURE_COUNT - 1;
    while (feature != FEATURE_NONE && !same_text(gates[feature].name, name))
        feature--;
    return feature;
}

static void set_gates(const cJSON *settings)
{
    cleanup_buf struct buf problems = {0};
    memset(inverted, 0, sizeof inverted);
    set_stage(STAGE_ALPHA, json_get(settings, "AllAlpha"), &problems);
    set_stage(STAGE_BETA, json_get(settings, "AllBeta"), &problems);
    for (const cJSON *setting = settings->child; setting; setting = setting->next) {
        if (one_of(setting->string, "AllAlpha,AllBeta"))
            continue;
        const char *why = set_gate(find_gate(setting->string), cJSON_IsTrue(setting));
        if (why && gates[find_gate(setting->string)].protective)
            unenforced_report(setting->string, why);
        else if (why)
            note_problem(&problems, setting->string, cJSON_IsTrue(setting), why);
    }
    if (problems.len)
        log_warn("Ignoring feature gates", "gates", problems.data);
}

bool features_configure(struct error **err)
{
    bool emulates = feature_flags.version && *feature_flags.version;
    int asked = emulates ? emulated_version_parse(feature_flags.version, err) : KUBERNETES_MINOR;
    if (!asked) {
        error_wrap(err, "--emulated-version");
        return false;
    }
    cleanup_json cJSON *settings = cJSON_CreateObject();
    if (!switches_parse(feature_flags.gates_of_file, SWITCHES_GATES, settings, err) ||
        !switches_parse(feature_flags.gates, SWITCHES_GATES, settings, err)) {
        error_wrap(err, "--feature-gates");
        return false;
    }
    minor = asked;
    names_use_words_of_1_34 = !version_reached(35);
    const char *patch = emulates ? strchr(strchr(feature_flags.version, '.') + 1, '.') : NULL;
    if (feature_flags.keeps_patch && patch && patch[1] != 'x')
        snprintf(version, sizeof version, "v1.%d.%u", minor,
                 (unsigned)strtoul(patch + 1, NULL, 10));
    else if (minor == KUBERNETES_MINOR)
        snprintf(version, sizeof version, "%s", KUBERNETES_VERSION);
    else
        snprintf(version, sizeof version, "v1.%d.0", minor);
    set_gates(settings);
    is_configured = true;
    return true;
}

void features_write_metrics(struct buf *out)
{
    static const char *const stages[STAGE_COUNT] = {NULL, "ALPHA", "BETA", ""};
    if (!is_configured)
        return;
    buf_adds(out, "# HELP kubernetes_feature_enabled Whether a gated feature is in effect.\n"
                  "# TYPE kubernetes_feature_enabled gauge\n");
    for (enum feature feature = FEATURE_NONE; feature < FEATURE_COUNT; feature++) {
        const struct gate *gate = &gates[feature];
        if (stages[stage_of(gate)] && gate->support != INTERNAL)
            buf_printf(out, "kubernetes_feature_enabled{name=\"%s\",stage=\"%s\"} %d\n", gate->name,
                       stages[stage_of(gate)],
                       gate->support != MISSING && feature_enabled(feature));
    }
}
