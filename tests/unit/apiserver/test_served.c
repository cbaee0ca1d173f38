/* What is served while definitions come, change and go: nothing is freed that is in use, all is
 * freed that is not. */
#include <check.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include "apiserver/crd/custom.h"
#include "apiserver/openapi/discovery.h"
#include "apiserver/openapi/document.h"
#include "common/base/buf.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "tests/unit/apiserver/kinds.h"
#include "tests/unit/suite.h"

#define CHANGES 600

static atomic_int freed;
static void (*custom_free)(struct resource_origin *o);

static void count_free(struct resource_origin *o)
{
    atomic_fetch_add(&freed, 1);
    custom_free(o);
}

/* The n-th state of a definition: its field says which one it is. */
static struct custom *build(int n)
{
    cleanup_free char *text = mem_printf(
        "{\"spec\":{\"group\":\"e.org\",\"scope\":\"Namespaced\",\"names\":{\"plural\":\"xs\",\"kind\":\"X\",\"shortNames\":"
        "[\"x\"]},\"versions\":[{\"name\":\"v1\",\"served\":true,\"storage\":true,\"schema\":{\"openAPIV3Schema\":{\"type\":"
        "\"object\",\"properties\":{\"spec\":{\"type\":\"object\",\"properties\":{\"n\":{\"type\":\"integer\",\"default\":%d}}"
        "}}}}}]}}",
        n);
    cleanup_json cJSON *crd = json_parse(text, strlen(text), NULL);
    struct custom *c = custom_build(crd, false);
    if (!custom_free)
        custom_free = c->origin.free;
    c->origin.free = count_free;
    return c;
}

static void serve(struct custom *c)
{
    resource_set_custom(c ? c->served : NULL, c ? c->count : 0);
}

START_TEST(holders)
{
    struct custom *first = build(1);
    serve(first);
    custom_release(first);
    const struct resource *held = resource_find_served("e.org", "v1", "xs");
    ck_assert_ptr_eq(held, first->stored);
    ck_assert(resource_find("e.org", "v1", "xs") == NULL);
    const struct resource_list *all = resource_all();
    ck_assert_uint_eq(all->count, all->builtin + 1);
    serve(NULL);
    ck_assert(resource_find_served("e.org", "v1", "xs") == NULL);
    resource_list_release(all);
    ck_assert_int_eq(atomic_load(&freed), 0);
    ck_assert_str_eq(held->plural, "xs");
    resource_release(held);
    ck_assert_int_eq(atomic_load(&freed), 1);
    const struct resource *pods = resource_find_served("", "v1", "pods");
    ck_assert_ptr_eq(pods, resource_find("", "v1", "pods"));
    resource_release(pods);
}
END_TEST

static atomic_bool over;

/* As requests do: reads by the schema that it found. */
static void *request(void *arg)
{
    atomic_size_t *served = arg;
    while (!atomic_load(&over)) {
        const struct resource *r = resource_find_served("e.org", "v1", "xs");
        if (!r)
            continue;
        cleanup_json cJSON *o = cJSON_CreateObject();
        cJSON_AddObjectToObject(o, "spec");
        custom_default(r->type, o);
        *served += json_int(o, "spec.n", 0) > 0 && !strcmp(r->short_names[0], "x");
        resource_release(r);
    }
    return NULL;
}

/* As watches do: holds one form until there is another. */
static void *watch(void *arg)
{
    atomic_size_t *seen = arg;
    while (!atomic_load(&over)) {
        const struct resource *r = resource_find_served("e.org", "v1", "xs");
        while (r && !resource_is_replaced(r))
            sched_yield();
        *seen += r && !strcmp(r->type->name, "X");
        resource_release(r);
    }
    return NULL;
}

static void *discover(void *arg)
{
    atomic_size_t *found = arg;
    while (!atomic_load(&over)) {
        cleanup_json cJSON *resources = discovery_resources("e.org", "v1");
        cleanup_buf struct buf b = {0};
        openapi_document(&b, "apis/e.org/v1");
        *found += resources && strstr(buf_str(&b), "org.e.v1.X");
    }
    return NULL;
}

START_TEST(a_definition_that_changes)
{
    void *(*const readers[])(void *) = {request, request, watch, discover};
    atomic_size_t done[ARRAY_LEN(readers)] = {0};
    pthread_t threads[ARRAY_LEN(readers)];
    struct custom *last = build(1);
    serve(last);
    for (size_t i = 0; i < ARRAY_LEN(readers); i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, readers[i], &done[i]), 0);
    int most = 0, changes = CHANGES;
    for (int n = 2; n <= changes; n++) {
        for (size_t i = 0; i < ARRAY_LEN(readers); i++)
            if (n == changes && !done[i] && changes < 100 * CHANGES)
                changes += CHANGES;                      /* this reader has not had its turn yet */
        struct custom *next = n % 100 ? build(n) : NULL; /* now and then it is deleted */
        most = n - atomic_load(&freed) > most ? n - atomic_load(&freed) : most;
        if (!next)
            atomic_fetch_add(&freed, 1);
        serve(next);
        if (last) {
            atomic_store(&last->origin.replaced, true);
            custom_release(last);
        }
        last = next;
        sched_yield();
    }
    serve(NULL);
    if (last) {
        atomic_store(&last->origin.replaced, true);
        custom_release(last);
    }
    atomic_store(&over, true);
    for (size_t i = 0; i < ARRAY_LEN(readers); i++) {
        pthread_join(threads[i], NULL);
        ck_assert_msg(done[i] > 0, "reader %zu has seen nothing", i);
    }
    ck_assert_int_eq(atomic_load(&freed), changes);
    ck_assert_msg(most < 20, "%d states were there at once", most);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("served");
    TCase *t = tcase_create("served");
    tcase_set_timeout(t, 120);
    tcase_add_test(t, holders);
    tcase_add_test(t, a_definition_that_changes);
    suite_add_tcase(s, t);
    return suite_run(s);
}
