#include "apiserver/openapi/parameters.h"
#include "common/base/mem.h"
#include "common/program/features.h"

enum {
    IN_PATH = PARAMETER_NAME | PARAMETER_NAMESPACE | PARAMETER_PATH,
    /* Older clients look for dryRun and fieldValidation without following references. */
    SHARED = PARAMETER_NAMESPACE | PARAMETER_PRETTY | PARAMETERS_SELECT | PARAMETERS_WATCH |
             PARAMETERS_DELETE,
};

static const struct parameter {
    const char *name, *type, *description;
    unsigned groups;
    int since;
} parameters[] = {
    {"allowWatchBookmarks", "boolean", "Lets a watch send bookmarks.", PARAMETERS_WATCH, 0},
    {"continue", "string", "Token of the previous page.", PARAMETERS_SELECT, 0},
    {"dryRun", "string", "With All, nothing is stored.", PARAMETER_DRY_RUN, 0},
    {"fieldManager", "string", "Name of the actor that makes the change.", PARAMETERS_WRITE, 0},
    {"fieldSelector", "string", "Restricts the list by fields.", PARAMETERS_SELECT, 0},
    {"fieldValidation", "string", "For unknown or duplicate fields: Ignore, Warn or Strict.",
     PARAMETERS_WRITE, 0},
    {"force", "boolean", "Lets an apply take over fields that others manage.", PARAMETER_FORCE, 0},
    {"gracePeriodSeconds", "integer", "Seconds before the deletion.", PARAMETERS_DELETE, 0},
    {"ignoreStoreReadErrorWithClusterBreakingPotential", "boolean",
     "Deletes an object that cannot be read.", PARAMETERS_DELETE, 0},
    {"labelSelector", "string", "Restricts the list by labels.", PARAMETERS_SELECT, 0},
    {"limit", "integer", "Largest number of objects on a page.", PARAMETERS_SELECT, 0},
    {"name", "string", "Name of the object.", PARAMETER_NAME, 0},
    {"namespace", "string", "Namespace of the object.", PARAMETER_NAMESPACE, 0},
    {"orphanDependents", "boolean", "Deprecated: use propagationPolicy.", PARAMETERS_DELETE, 0},
    {"path", "string", "Path to request from the target.", PARAMETER_PATH, 0},
    {"pretty", "string", "With true, the output is indented.", PARAMETER_PRETTY, 0},
    {"propagationPolicy", "string", "Orphan, Background or Foreground.", PARAMETERS_DELETE, 0},
    {"resourceVersion", "string", "How fresh the response must be.",
     PARAMETERS_SELECT | PARAMETER_VERSION, 0},
    {"resourceVersionMatch", "string", "Exact or NotOlderThan.", PARAMETERS_SELECT, 0},
    {"sendInitialEvents", "boolean", "Starts a watch with all objects.", PARAMETERS_SELECT, 0},
    {"shardSelector", "string", "Has no effect in Skiff.", PARAMETERS_SELECT, 36},
    {"timeoutSeconds", "integer", "Time limit of the request.", PARAMETERS_SELECT, 0},
    {"watch", "boolean", "Watches for changes.", PARAMETERS_WATCH, 0},
};

static void write_parameter(struct document *d, const struct parameter *p)
{
    struct json_writer *w = &d->w;
    json_begin(w, '{');
    json_member(w, "name", p->name);
    json_member(w, "in", p->groups & IN_PATH ? "path" : "query");
    json_member(w, "description", p->description);
    json_bare_member(w, "required", p->groups & IN_PATH ? "true" : NULL);
    if (!d->v2)
        json_begin_member(w, "schema", '{');
    json_member(w, "type", p->type);
    json_bare_member(w, "uniqueItems", "true");
    if (!d->v2)
        json_end(w, '}');
    json_end(w, '}');
}

static bool is_among(const struct parameter *p, unsigned groups)
{
    return p->groups & groups && p->since <= emulated_minor();
}

void document_add_parameters(struct document *d, unsigned groups)
{
    for (const struct parameter *p = parameters; p < parameters + ARRAY_LEN(parameters); p++) {
        if (!is_among(p, groups))
            continue;
        if (d->v2 && p->groups & SHARED) {
            cleanup_free char *reference = mem_printf("{\"$ref\":\"#/parameters/%s\"}", p->name);
            json_bare(&d->w, reference);
        } else {
            write_parameter(d, p);
        }
    }
}

void document_add_options(struct document *d, const struct schema_type *options)
{
    for (size_t i = 0; options && i < options->field_count; i++) {
        const struct schema_field *f = &options->fields[i];
        const char *type = f->value == SCHEMA_BOOL     ? "boolean"
                           : f->value == SCHEMA_STRING ? "string"
                                                       : "integer";
        if (f->value != SCHEMA_TIME) /* Kubernetes publishes no sinceTime */
            write_parameter(d, &(struct parameter){f->name, type, f->description, 0, 0});
    }
}

void document_define_parameters(struct document *d)
{
    for (size_t i = 0; i < ARRAY_LEN(parameters); i++)
        if (is_among(&parameters[i], SHARED)) {
            json_key(&d->w, parameters[i].name);
            write_parameter(d, &parameters[i]);
        }
}
