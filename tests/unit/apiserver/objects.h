/* A storage with objects, for tests that do not restart the store. They share one etcd. */
#pragma once
#include "apiserver/object/resource.h"
#include "apiserver/storage/storage.h"
#include "tests/unit/apiserver/etcd.h"
#include "tests/unit/apiserver/kinds.h"
#include "tests/unit/tables.h"

static struct storage *storage;

/* Creates or replaces an object, whose UID is "uid-NAME". */
static inline void store(const char *group, const char *plural, const char *ns, const char *name,
                         const char *content)
{
    const struct resource *r = resource_find(group, "v1", plural);
    r = r ? r : resource_find(group, "v1beta1", plural);
    cleanup_free char *base =
        mem_printf("{'apiVersion':'%s%s%s','kind':'%s','metadata':{'name':'%s','uid':'uid-%s'}}",
                   group, *group ? "/" : "", r->version, r->kind, name, name);
    cleanup_json cJSON *object = patched_json(base, content);
    json_set_str(object, "metadata.namespace", *ns ? ns : NULL);
    stored_unref(storage_delete(storage, r, ns, name, NULL, 0, NULL, 0, NULL));
    struct error *err = NULL;
    cleanup_stored struct stored *made = storage_create(storage, r, object, NULL, NULL, 0, &err);
    ck_assert_msg(made && storage_catch_up(storage, &err), "%s", error_message(err));
}

static inline void open_storage(void)
{
    storage = storage_start(&(struct storage_options){.servers = etcd_url}, NULL);
    ck_assert(storage && storage_wait_ready(storage, 80000));
}

static inline void close_storage(void)
{
    storage_stop(storage);
}

static inline TCase *tcase_with_storage(const char *name)
{
    TCase *t = tcase_create(name);
    tcase_set_timeout(t, 60);
    tcase_add_unchecked_fixture(t, create_etcd, remove_etcd);
    tcase_add_checked_fixture(t, open_storage, close_storage);
    return t;
}
