/* Build tool: reads the *.schema files and writes the const tables of apiserver/schema/schema.h as C.
 *   mkschema out.c file.schema...
 * The form of the files is told in apiserver/schema/format.md. It runs at build time only, so a malformed
 * file ends it. */
#include <ctype.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* As struct schema_rules has them; functions by the words that name them. */
struct rules {
    char *values, *published, *needed, *immutable, *says, *one_of, *path, *format, *key_format, *check, *min, *max, *max_length, *max_items, *unique;
    char *published_default, *published_atomic, *unions;
    bool above, names_list;
};
struct field {
    char *name, *ref, *description, *list_keys, *merge_key, *default_value, *go_type, *gate;
    const char *value, *shape, *list_type;
    int number, inlined[2];
    bool required, keep_zero, by_value, always, omit_empty, inline_it, unjudged;
    int patch, since, until, required_in;
    int line, position;
    struct rules rules;
};
struct type {
    char *group, *version, *package, *name, *description, *file;
    char *base; /* the version from which its file inherits types, or NULL */
    struct field *fields;
    int count;
    bool kind, atomic, judged;
    int line;
    struct rules rules;
};
static struct type *types;
static int type_count;
static struct type *inherited; /* the kinds that "inherit" lines name */
static int inherited_count;

static void die(const char *file, int line, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    fprintf(stderr, "%s:%d: ", file, line);
    vfprintf(stderr, fmt, ap);
    fputc('\n', stderr);
    va_end(ap);
    exit(1);
}

static void *grow(void *p, size_t size)
{
    p = realloc(p, size);
    if (!p)
        abort();
    return p;
}

static char *copy(const char *s)
{
    char *c = grow(NULL, strlen(s) + 1);
    return strcpy(c, s);
}

static const struct {
    const char *word, *value;
} scalars[] = {
    {"string", "SCHEMA_STRING"},
    {"bool", "SCHEMA_BOOL"},
    {"int32", "SCHEMA_INT32"},
    {"int64", "SCHEMA_INT64"},
    {"double", "SCHEMA_DOUBLE"},
    {"bytes", "SCHEMA_BYTES"},
    {"time", "SCHEMA_TIME"},
    {"microtime", "SCHEMA_MICROTIME"},
    {"duration", "SCHEMA_DURATION"},
    {"quantity", "SCHEMA_QUANTITY"},
    {"intorstring", "SCHEMA_INT_OR_STRING"},
    {"raw", "SCHEMA_RAW"},
    {"any", "SCHEMA_ANY"},
    {"fieldsv1", "SCHEMA_FIELDS_V1"},
    {"jsonschemaorarray", "SCHEMA_PROPS_OR_ARRAY"},
    {"jsonschemaorbool", "SCHEMA_PROPS_OR_BOOL"},
    {"jsonschemaorstrings", "SCHEMA_PROPS_OR_STRINGS"},
};

static void parse_type(struct field *f, char *text)
{
    f->shape = "SCHEMA_ONE";
    if (!strncmp(text, "map<", 4)) {
        f->shape = "SCHEMA_MAP";
        text += 4;
        text[strlen(text) - 1] = '\0';
        if (!strncmp(text, "[]", 2)) {
            f->shape = "SCHEMA_MAP_OF_LISTS";
            text += 2;
        }
    } else if (!strncmp(text, "[]", 2)) {
        f->shape = "SCHEMA_LIST";
        text += 2;
    }
    for (size_t i = 0; i < sizeof scalars / sizeof *scalars; i++) {
        if (!strcmp(text, scalars[i].word)) {
            f->value = scalars[i].value;
            if (!strncmp(text, "jsonschema", 10))
                f->ref = copy("JSONSchemaProps");
            return;
        }
    }
    f->value = "SCHEMA_MESSAGE";
    f->ref = copy(text);
}

/* The next word of a line, NULL at its end. Quotes hold words together and stay. */
static char *next_word(char **at)
{
    char *start = *at + strspn(*at, " \t"), *end = start;
    for (bool quoted = false; *end && (quoted || !isspace((unsigned char)*end)); end++)
        quoted ^= *end == '"';
    *at = *end ? end + 1 : end;
    *end = '\0';
    return *start ? start : NULL;
}

/* What follows "=", without quotes; "" for a word alone. */
static char *argument(char *word)
{
    char *text = strchr(word, '=');
    text = copy(text ? text + 1 : "");
    size_t n = strlen(text);
    if (n > 1 && text[0] == '"' && text[n - 1] == '"') {
        text[n - 1] = '\0';
        text++;
    }
    return text;
}

static bool parse_rule(struct rules *r, char *word)
{
    const struct {
        const char *name;
        char **place;
    } texts[] = {
        {"enum", &r->values},     {"values", &r->values},         {"published", &r->published},  {"needed", &r->needed},
        {"says", &r->says},       {"immutable", &r->immutable},   {"one-of", &r->one_of},        {"path", &r->path},
        {"format", &r->format},   {"key-format", &r->key_format}, {"check", &r->check},          {"min", &r->min},
        {"above", &r->min},       {"max", &r->max},               {"max-length", &r->max_length}, {"max-items", &r->max_items},
        {"unique", &r->unique},   {"union", &r->unions},          {"published-default", &r->published_default},
        {"published-atomic", &r->published_atomic},
    };
    const struct {
        const char *name;
        bool *place;
    } flags[] = {
        {"above", &r->above},
        {"names-list", &r->names_list},
    };
    size_t n = strcspn(word, "=");
    bool found = false;
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++)
        if (strlen(flags[i].name) == n && !strncmp(flags[i].name, word, n))
            found = *flags[i].place = true;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (strlen(texts[i].name) == n && !strncmp(texts[i].name, word, n)) {
            *texts[i].place = argument(word);
            if (!strcmp(texts[i].name, "enum"))
                r->published = r->values;
            return true;
        }
    return found;
}

/* The minor number of "1.36". */
static int parse_minor(const char *text, const char *file, int line)
{
    if (strncmp(text, "1.", 2) || atoi(text + 2) < 1)
        die(file, line, "\"%s\" is not a version such as 1.36", text);
    return atoi(text + 2);
}

static void parse_attribute(struct field *f, char *word, const char *file, int line)
{
    char *eq = strchr(word, '=');
    char *v = eq ? eq + 1 : NULL;
    if (!strcmp(word, "required"))
        f->required = true;
    else if (!strcmp(word, "pointer"))
        f->keep_zero = true;
    else if (!strcmp(word, "value"))
        f->by_value = true;
    else if (!strcmp(word, "always"))
        f->always = true;
    else if (!strcmp(word, "omitempty"))
        f->omit_empty = true;
    else if (!strcmp(word, "unjudged"))
        f->unjudged = true;
    else if (!strcmp(word, "inline"))
        f->inline_it = true;
    else if (!strncmp(word, "list=", 5) || !strncmp(word, "map=", 4))
        f->list_type = !strcmp(v, "set")   ? "SCHEMA_LIST_SET"
                       : !strcmp(v, "map") ? "SCHEMA_LIST_MAP"
                       : word[0] == 'm' ? (!strcmp(v, "atomic") ? "SCHEMA_MAP_ATOMIC" : "SCHEMA_MAP_GRANULAR")
                                        : "SCHEMA_LIST_ATOMIC";
    else if (!strncmp(word, "keys=", 5))
        f->list_keys = copy(v);
    else if (!strncmp(word, "key=", 4))
        f->merge_key = copy(v);
    else if (!strncmp(word, "patch=", 6))
        f->patch =
            (strstr(v, "merge") ? 1 : 0) | (strstr(v, "retainKeys") ? 2 : 0) | (strstr(v, "replace") ? 4 : 0);
    else if (!strncmp(word, "default=", 8))
        f->default_value = copy(v);
    else if (!strncmp(word, "go=", 3))
        f->go_type = copy(v);
    else if (!strncmp(word, "gate=", 5))
        f->gate = copy(v);
    else if (!strncmp(word, "since=", 6))
        f->since = parse_minor(v, file, line);
    else if (!strncmp(word, "until=", 6))
        f->until = parse_minor(v, file, line);
    else if (!strncmp(word, "required-in=", 12))
        f->required_in = !strcmp(v, "none") ? -1
                         : *v == '-'        ? -parse_minor(v + 1, file, line)
                                            : parse_minor(v, file, line);
    else if (!parse_rule(&f->rules, word))
        die(file, line, "unknown attribute \"%s\"", word);
}

static void read_file(const char *file)
{
    FILE *in = fopen(file, "r");
    if (!in)
        die(file, 0, "cannot open");
    char *text = NULL, *group = NULL, *version = NULL, *package = NULL, *base = NULL;
    size_t cap = 0;
    int line = 0;
    struct type *t = NULL;
    while (getline(&text, &cap, in) > 0) {
        line++;
        text[strcspn(text, "\r\n")] = '\0';
        char *description = strstr(text, " -- ");
        if (description) {
            *description = '\0';
            description += 4;
        }
        bool indented = isspace((unsigned char)text[0]);
        char *save = text, *word = next_word(&save);
        if (!word || word[0] == '#')
            continue;
        if (!indented) {
            char *name = next_word(&save);
            if (!name)
                die(file, line, "a word is missing after \"%s\"", word);
            if (!strcmp(word, "group")) {
                group = copy(strcmp(name, "\"\"") ? name : "");
            } else if (!strcmp(word, "version")) {
                version = copy(name);
            } else if (!strcmp(word, "package")) {
                package = copy(name);
            } else if (!strcmp(word, "inherit") && group && version && package) {
                base = copy(name);
                while ((name = next_word(&save))) {
                    inherited = grow(inherited, sizeof *inherited * (size_t)(inherited_count + 1));
                    inherited[inherited_count++] = (struct type){group, version, package, copy(name),
                                                                 .file = copy(file), .base = base, .line = line};
                }
            } else if (!strcmp(word, "kind") || !strcmp(word, "type")) {
                if (!group || !version || !package)
                    die(file, line, "group, version and package must come first");
                types = grow(types, sizeof *types * (size_t)(type_count + 1));
                t = &types[type_count++];
                *t = (struct type){.group = group,
                                   .version = version,
                                   .package = package,
                                   .name = copy(name),
                                   .description = description ? copy(description) : NULL,
                                   .file = copy(file),
                                   .base = base,
                                   .kind = word[0] == 'k',
                                   .line = line};
                while ((word = next_word(&save)))
                    if (!strcmp(word, "atomic"))
                        t->atomic = true;
                    else if (!parse_rule(&t->rules, word))
                        die(file, line, "unknown attribute \"%s\"", word);
            } else {
                die(file, line, "unknown word \"%s\"", word);
            }
            continue;
        }
        if (!t)
            die(file, line, "a field outside of a type");
        t->fields = grow(t->fields, sizeof *t->fields * (size_t)(t->count + 1));
        struct field *f = &t->fields[t->count++];
        *f = (struct field){.name = copy(word),
                            .line = line,
                            .list_type = "SCHEMA_LIST_UNSET",
                            .description = description ? copy(description) : NULL};
        char *number = next_word(&save), *type = next_word(&save);
        if (!type)
            die(file, line, "a field needs a number and a type");
        f->number = atoi(number);
        parse_type(f, type);
        f->rules.one_of = t->rules.one_of;
        while ((word = next_word(&save)))
            parse_attribute(f, word, file, line);
    }
    free(text);
    fclose(in);
}

/* "Name" in the type's own group, "group/version.Name" in another; core is "/version.Name". */
static int find_type(const struct type *from, const char *ref)
{
    char group[128], version[64];
    const char *slash = strchr(ref, '/'), *name = ref;
    snprintf(group, sizeof group, "%s", from->group);
    snprintf(version, sizeof version, "%s", from->version);
    if (slash) {
        const char *dot = strrchr(ref, '.');
        snprintf(group, sizeof group, "%.*s", (int)(slash - ref), ref);
        snprintf(version, sizeof version, "%.*s", (int)(dot - slash - 1), slash + 1);
        name = dot + 1;
    }
    for (int i = 0; i < type_count; i++)
        if (!strcmp(types[i].group, group) && !strcmp(types[i].version, version) &&
            !strcmp(types[i].name, name))
            return i;
    return -1;
}

/* Gives the version of `heir` a copy of a type of its base version, unless it has its own. */
static void inherit_type(struct type heir, const char *name)
{
    if (find_type(&heir, name) >= 0)
        return;
    int original = find_type(&(struct type){.group = heir.group, .version = heir.base}, name);
    if (original < 0)
        die(heir.file, heir.line, "no such type \"%s\" in %s", name, heir.base);
    types = grow(types, sizeof *types * (size_t)(type_count + 1));
    struct type *t = &types[type_count++];
    *t = types[original];
    t->version = heir.version, t->package = heir.package, t->base = heir.base;
    t->fields = grow(NULL, sizeof *t->fields * (size_t)(t->count + 1));
    for (int k = 0; k < t->count; k++)
        t->fields[k] = types[original].fields[k];
}

/* The inherited kinds, their lists, and all types that these refer to. */
static void inherit_types(void)
{
    for (int i = 0; i < inherited_count; i++) {
        char list[128];
        snprintf(list, sizeof list, "%sList", inherited[i].name);
        inherit_type(inherited[i], list);
    }
    for (int i = 0; i < type_count; i++)
        for (int k = 0; types[i].base && k < types[i].count; k++)
            if (types[i].fields[k].ref)
                inherit_type(types[i], types[i].fields[k].ref);
}

static int by_gvn(const void *a, const void *b)
{
    const struct type *x = a, *y = b;
    int c = strcmp(x->group, y->group);
    if (!c)
        c = strcmp(x->version, y->version);
    return c ? c : strcmp(x->name, y->name);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct field *)a)->name, ((const struct field *)b)->name);
}

static void print_string(FILE *out, const char *s)
{
    if (!s) {
        fputs("NULL", out);
        return;
    }
    fputc('"', out);
    for (; *s; s++) {
        if (*s == '"' || *s == '\\')
            fputc('\\', out);
        fputc(*s, out);
    }
    fputc('"', out);
}

/* --- rules: each combination is written once --- */
static char **rule_texts;
static int rule_count;

static void add_text(FILE *out, const char *member, const char *text)
{
    if (!text)
        return;
    fprintf(out, ".%s = ", member);
    print_string(out, text);
    fputs(", ", out);
}

/* A word of the schema files as a name in C: "dns-label" is name_dns_label. */
static void add_function(FILE *out, const char *before, const char *word, const char *after)
{
    if (!word)
        return;
    fputs(before, out);
    for (; *word; word++)
        fputc(*word == '-' ? '_' : *word, out);
    fputs(after, out);
}

static void add_number(FILE *out, const char *member, const char *number, const char *otherwise)
{
    if (number || *otherwise)
        fprintf(out, ".%s = %s, ", member, number ? number : otherwise);
}

/* Its number in the table; 0 for no rules. */
static int rule_number(const struct rules *r)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (!out)
        abort();
    add_text(out, "values", r->values);
    add_text(out, "published", r->published);
    add_text(out, "published_default", r->published_default);
    add_text(out, "unions", r->unions);
    add_text(out, "needed", r->needed);
    add_text(out, "immutable", r->immutable);
    add_text(out, "says", r->says);
    add_text(out, "one_of", r->one_of);
    add_text(out, "path", r->path);
    add_text(out, "unique", r->unique);
    add_function(out, ".format = name_", r->format, ", ");
    add_function(out, ".key_format = name_", r->key_format, ", ");
    add_function(out, ".check = check_", r->check, ", ");
    add_number(out, "published_atomic", r->published_atomic ? strchr(r->published_atomic, '.') + 1 : NULL, "");
    add_number(out, "max_length", r->max_length, "");
    add_number(out, "max_items", r->max_items, "");
    int flags = r->above | r->names_list << 1;
    if (flags)
        fprintf(out, ".flags = %d, ", flags);
    if (r->min || r->max || ftell(out) > 0) {
        add_number(out, "min", r->min, "INT64_MIN");
        add_number(out, "max", r->max, "INT64_MAX");
    }
    fclose(out);
    for (int i = 0; i < rule_count; i++)
        if (!strcmp(rule_texts[i], text)) {
            free(text);
            return i;
        }
    rule_texts = grow(rule_texts, sizeof *rule_texts * (size_t)(rule_count + 1));
    rule_texts[rule_count] = text;
    return rule_count++;
}

/* Fields of inlined messages become fields of the type itself. */
static void flatten(struct type *t)
{
    for (int i = 0; i < t->count; i++) {
        struct field outer = t->fields[i];
        if (!outer.inline_it)
            continue;
        int inner = find_type(t, outer.ref);
        if (inner < 0)
            die(t->file, outer.line, "no such type \"%s\"", outer.ref);
        flatten(&types[inner]);
        const struct type *n = &types[inner];
        if (n->rules.check && !t->rules.check)
            die(n->file, n->line, "\"%s\" is inlined: nothing would call its check", n->name);
        memmove(&t->fields[i], &t->fields[i + 1], sizeof outer * (size_t)(t->count - i - 1));
        t->count--;
        t->fields = grow(t->fields, sizeof *t->fields * (size_t)(t->count + n->count + 1));
        for (int k = 0; k < n->count; k++) {
            struct field f = n->fields[k];
            if (f.inlined[1])
                die(t->file, outer.line, "inlined too deep");
            f.inlined[1] = f.inlined[0];
            f.inlined[0] = outer.number;
            if (rule_number(&outer.rules)) /* for this use of the type alone */
                f.rules = outer.rules;
            t->fields[t->count++] = f;
        }
        i--;
    }
}

static bool is_judged(const struct rules *r)
{
    struct rules judged = *r;
    judged.published_default = judged.published_atomic = NULL;
    if (!r->values)
        judged.published = NULL; /* says only what OpenAPI has */
    return rule_number(&judged) != 0;
}

static void declare_functions(FILE *out, const struct rules *r)
{
    add_function(out, "const char *name_", r->format, "(const char *);\n");
    add_function(out, "const char *name_", r->key_format, "(const char *);\n");
    add_function(out, "schema_check_fn check_", r->check, ";\n");
}

/* Types with rules somewhere below them. */
static void find_judged(void)
{
    for (bool more = true; more;) {
        more = false;
        for (int i = 0; i < type_count; i++) {
            struct type *t = &types[i];
            bool judged = t->rules.check != NULL;
            for (int k = 0; k < t->count && !judged; k++)
                judged = is_judged(&t->fields[k].rules) ||
                         (t->fields[k].ref && types[find_type(t, t->fields[k].ref)].judged);
            more |= judged && !t->judged;
            t->judged |= judged;
        }
    }
}

/* The fields to judge, in the order in which they were declared. */
static int print_judged(FILE *out, const struct type *t)
{
    int printed = 0;
    for (int position = 0; t->judged && position < t->count; position++)
        for (int k = 0; k < t->count; k++) {
            const struct field *f = &t->fields[k];
            if (f->position == position && !f->unjudged &&
                (is_judged(&f->rules) || (f->ref && types[find_type(t, f->ref)].judged)))
                printed += fprintf(out, "%d, ", k + 1) > 0;
        }
    if (t->judged)
        fputs("0,\n", out);
    return printed + t->judged;
}

static void print_field(FILE *out, const struct type *t, const struct field *f)
{
    int ref = f->ref ? find_type(t, f->ref) : -1;
    if (f->ref && ref < 0)
        die(t->file, f->line, "no such type \"%s\"", f->ref);
    fputs("    {", out);
    print_string(out, f->name);
    if (ref >= 0)
        fprintf(out, ", &types[%d], ", ref);
    else
        fputs(", NULL, ", out);
    const char *strings[] = {f->description, f->list_keys, f->merge_key, f->default_value, f->go_type};
    for (size_t i = 0; i < sizeof strings / sizeof *strings; i++) {
        print_string(out, strings[i]);
        fputs(", ", out);
    }
    bool is_struct = !strcmp(f->value, "SCHEMA_MESSAGE") && !strcmp(f->shape, "SCHEMA_ONE");
    bool always = f->always || (is_struct ? f->by_value : f->required && !f->omit_empty);
    fprintf(out, "%d, {%d, %d}, %s, %s, %s, %d, %d, %d, %d, FEATURE_%s, %d, %d},\n",
            f->number, f->inlined[0], f->inlined[1], f->value,
            f->shape, f->list_type, f->patch,
            (f->required ? 1 : 0) | (f->keep_zero ? 2 : 0) | (f->by_value ? 4 : 0) | (always ? 32 : 0),
            f->required_in, rule_number(&f->rules), f->gate ? f->gate : "NONE", f->since, f->until);
}

static void print_fields(FILE *out)
{
    fputs("static const struct schema_field fields[] = {\n", out);
    for (int i = 0; i < type_count; i++) {
        struct type *t = &types[i];
        for (int k = 0; k < t->count; k++)
            t->fields[k].position = k;
        qsort(t->fields, (size_t)t->count, sizeof *t->fields, by_name);
        for (int k = 0; k < t->count; k++) {
            if (k && !strcmp(t->fields[k - 1].name, t->fields[k].name))
                die(t->file, t->fields[k].line, "field \"%s\" twice", t->fields[k].name);
            print_field(out, t, &t->fields[k]);
        }
        if (t->count > 62)
            die(t->file, t->line, "more than 62 fields: the decoder's bit set is too small");
    }
    fputs("};\n\nconst struct schema_field *const schema_fields = fields;\n"
          "const char schema_name_starts[][SCHEMA_NAME_START + 1] = {\n", out);
    for (int i = 0; i < type_count; i++)
        for (int k = 0; k < types[i].count; k++)
            fprintf(out, "    \"%.15s\",\n", types[i].fields[k].name);
    fputs("};\n\n", out);
}

static bool is_list(const struct type *t)
{
    for (int k = 0; k < t->count; k++)
        if (t->kind && !strcmp(t->fields[k].name, "metadata") && strstr(t->fields[k].ref, "ListMeta"))
            return strcmp(t->name, "Status") != 0;
    return false;
}

static void print_types(FILE *out)
{
    int *judged_at = grow(NULL, sizeof *judged_at * (size_t)type_count), judged = 0, fields = 0;
    fputs("static const uint8_t judged[] = {\n", out);
    for (int i = 0; i < type_count; i++) {
        judged_at[i] = judged;
        judged += print_judged(out, &types[i]);
    }
    fprintf(out, "};\n\nstatic const struct schema_type types[%d] = {\n", type_count);
    for (int i = 0; i < type_count; i++) {
        const struct type *t = &types[i];
        if (i && !by_gvn(&types[i - 1], t))
            die(t->file, t->line, "type \"%s\" twice", t->name);
        const char *strings[] = {t->group, t->version, t->package, t->name, t->description};
        fputs("    {", out);
        for (size_t k = 0; k < sizeof strings / sizeof *strings; k++) {
            print_string(out, strings[k]);
            fputs(", ", out);
        }
        fprintf(out, "&fields[%d], ", fields);
        if (t->judged)
            fprintf(out, "&judged[%d], ", judged_at[i]);
        else
            fputs("NULL, ", out);
        struct rules own = t->rules;
        own.one_of = NULL; /* its fields have it */
        fprintf(out, "%d, %d, %d, NULL},\n", t->count, rule_number(&own),
                (t->kind ? 1 : 0) | (is_list(t) ? 2 : 0) | (t->atomic ? 32 : 0));
        fields += t->count;
    }
    fputs("};\n\n", out);
}

static void print_rules(FILE *out)
{
    for (int i = 0; i < type_count; i++) {
        declare_functions(out, &types[i].rules);
        for (int k = 0; k < types[i].count; k++)
            declare_functions(out, &types[i].fields[k].rules);
    }
    fprintf(out, "\nstatic const struct schema_rules rules[%d] = {\n", rule_count);
    for (int i = 0; i < rule_count; i++)
        fprintf(out, "    {%s},\n", *rule_texts[i] ? rule_texts[i] : "0");
    fputs("};\n\n", out);
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        fprintf(stderr, "usage: mkschema out.c file.schema...\n");
        return 2;
    }
    for (int i = 2; i < argc; i++)
        read_file(argv[i]);
    inherit_types();
    qsort(types, (size_t)type_count, sizeof *types, by_gvn);
    rule_number(&(struct rules){0}); /* the first one: none */
    for (int i = 0; i < type_count; i++)
        flatten(&types[i]);
    find_judged();

    FILE *out = fopen(argv[1], "w");
    if (!out)
        die(argv[1], 0, "cannot write");
    fprintf(out,
            "/* Made by mkschema. */\n#include \"apiserver/schema/schema_internal.h\"\n\nstatic "
            "const struct schema_type types[%d];\n\n",
            type_count);
    print_fields(out);
    print_types(out);
    print_rules(out);
    fprintf(out,
            "const struct schema_rules *const schema_rule_table = rules;\nconst struct schema_type *const schema_types = types;\n"
            "const size_t schema_types_count = %d;\n",
            type_count);
    if (fclose(out))
        die(argv[1], 0, "cannot write");
    return 0;
}
