/* Packed documents unpack to their originals, whichever others come and go. */
#include <pthread.h>
#include <string.h>
#include "common/base/mem.h"
#include "common/json/json.h"
#include "common/json/json_packed.h"
#include "tests/unit/suite.h"

/* Enough documents of each structure for its model to get a tree. */
enum { DOCUMENTS = 300, STRUCTURES = 3, STEPS = 1200, DEPTH = 4, THREADS = 2 };

/* Equal `structure` seeds give documents that differ in a few values. */
static void write_document(struct buf *b, unsigned *structure, unsigned *values, int depth)
{
    static const char *const scalars[][4] = {{"\"a\"", "\"\"", "\"a\\u0000b\"", "\"ab\""},
                                             {"0", "-1.5", "9007199254740993", "9007199254740992"},
                                             {"true", "true", "true", "true"},
                                             {"null", "null", "null", "false"}};
    if (depth == DEPTH || (depth && rand_r(structure) % 3 == 0)) {
        int variant = rand_r(values) % 8 ? 0 : rand_r(values) % 4;
        buf_adds(b, scalars[rand_r(structure) % ARRAY_LEN(scalars)][variant]);
        return;
    }
    bool is_object = rand_r(structure) % 2;
    buf_addc(b, is_object ? '{' : '[');
    for (int left = rand_r(structure) % 6; left > 0; left--) {
        if (is_object) /* long names are not kept by json_keys.c */
            buf_printf(b, "\"%0*d\":", rand_r(structure) % 50, left);
        write_document(b, structure, values, depth + 1);
        buf_adds(b, left > 1 ? "," : "");
    }
    buf_addc(b, is_object ? '}' : ']');
}

static struct json_packed *pack_text(const char *text, const char *family)
{
    cleanup_json cJSON *tree = json_parse(text, strlen(text), NULL);
    return json_pack(tree, family);
}

/* Releases the document before its copy is read. */
static bool unpacks_to(struct json_packed *packed, const char *expected)
{
    size_t count = json_unpacked_nodes(packed);
    cleanup_free cJSON *nodes = mem_alloc((count + 1) * sizeof(cJSON));
    cleanup_json cJSON *copy = json_dup(json_unpack(packed, nodes));
    json_packed_unref(packed);
    cleanup_free char *text = json_text(copy);
    return !strcmp(text, expected) && !nodes[count].type && (!count || nodes[count - 1].type);
}

struct run {
    pthread_t thread;
    unsigned first_structure, seed, wrong;
};

static void *replace_documents(void *p)
{
    struct run *run = p;
    struct json_packed *packed[DOCUMENTS] = {0};
    struct buf texts[DOCUMENTS] = {0};
    for (int step = 0; step < STEPS + DOCUMENTS; step++) {
        int i = step < STEPS ? rand_r(&run->seed) % DOCUMENTS : step - STEPS;
        run->wrong += packed[i] && !unpacks_to(packed[i], texts[i].data);
        buf_free(&texts[i]);
        if (step >= STEPS)
            continue;
        unsigned structure = run->first_structure + rand_r(&run->seed) % STRUCTURES;
        write_document(&texts[i], &structure, &run->seed, 0);
        packed[i] = pack_text(texts[i].data, i % 50 ? "common" : "rare");
    }
    return NULL;
}

START_TEST(documents_stay_what_they_were)
{
    struct run runs[THREADS];
    for (unsigned i = 0; i < THREADS; i++) {
        runs[i] = (struct run){.first_structure = (unsigned)_i * STRUCTURES, .seed = i};
        ck_assert_int_eq(pthread_create(&runs[i].thread, NULL, replace_documents, &runs[i]), 0);
    }
    for (unsigned i = 0; i < THREADS; i++) {
        pthread_join(runs[i].thread, NULL);
        ck_assert_uint_eq(runs[i].wrong, 0);
    }
}
END_TEST

START_TEST(a_large_family_unpacks_only_what_differs)
{
    struct json_packed *packed[DOCUMENTS];
    for (int i = 0; i < DOCUMENTS; i++) {
        cleanup_free char *text = mem_printf("{\"a\":[1,2,3],\"n\":%d,\"z\":true}", i);
        packed[i] = pack_text(text, "");
    }
    cJSON nodes[3];
    ck_assert_uint_eq(json_unpacked_nodes(packed[DOCUMENTS - 1]), ARRAY_LEN(nodes));
    const cJSON *last = json_unpack(packed[DOCUMENTS - 1], nodes);
    ck_assert_int_eq(json_get(last, "n")->valueint, DOCUMENTS - 1);
    ck_assert(json_bool(last, "z", false));
    for (int i = 0; i < DOCUMENTS; i++)
        json_packed_unref(packed[i]);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("json_packed");
    TCase *t = tcase_create("json_packed");
    tcase_set_timeout(t, 60);
    tcase_add_loop_test(t, documents_stay_what_they_were, 0, 10);
    tcase_add_test(t, a_large_family_unpacks_only_what_differs);
    suite_add_tcase(s, t);
    return suite_run(s);
}
