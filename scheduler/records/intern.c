#include "scheduler/records/intern.h"
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP;
static uint32_t last_id;

void *intern(struct intern_table *table, const char *key, const void *argument)
{
    pthread_mutex_lock(&lock);
    struct strmap_entry *entry = strmap_at(&table->records, key);
    struct interned *record = entry->value;
    if (!record) {
        record = entry->value = table->create(entry->key, argument);
        last_id = last_id % UINT32_MAX + 1;
        *record = (struct interned){.key = entry->key, .table = table, .id = last_id};
    }
    record->refs++;
    pthread_mutex_unlock(&lock);
    return record;
}

void *intern_ref(const void *record)
{
    struct interned *r = (struct interned *)(uintptr_t)record;
    pthread_mutex_lock(&lock);
    r->refs++;
    pthread_mutex_unlock(&lock);
    return r;
}

void intern_unref(const void *record)
{
    struct interned *r = (struct interned *)(uintptr_t)record;
    if (!r)
        return;
    pthread_mutex_lock(&lock);
    assert(r->refs > 0);
    if (--r->refs == 0) {
        struct intern_table *table = r->table;
        strmap_remove(&table->records, r->key);
        table->destroy(r);
    }
    pthread_mutex_unlock(&lock);
}
