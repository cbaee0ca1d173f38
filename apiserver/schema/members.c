#include "apiserver/schema/members.h"
#include <stdbool.h>
#include <stdlib.h>
#include "common/json/json.h"
#include "common/base/mem.h"
#include "common/base/text.h"

enum { SMALL = 32 };

static bool indexed(const struct members *m)
{
    return m->index.bucket_count > 0;
}

static void build_index(struct members *m)
{
    for (cJSON *c = m->object->child; c; c = c->next)
        strmap_put(&m->index, c->string, c);
}

struct members members_of(cJSON *object)
{
    struct members m = {.object = object, .count = cJSON_GetArraySize(object)};
    if (m.count > SMALL)
        build_index(&m);
    return m;
}

cJSON *members_get(const struct members *m, const char *name)
{
    return indexed(m) ? strmap_get(&m->index, name) : json_get(m->object, name);
}

void members_set(struct members *m, const char *name, cJSON *item)
{
    cJSON *old = members_get(m, name);
    if (old) {
        json_set_key(item, name);
        cJSON_ReplaceItemViaPointer(m->object, old, item);
    } else {
        cJSON_AddItemToObject(m->object, name, item);
        m->count++;
        if (!indexed(m) && m->count > SMALL)
            build_index(m);
    }
    if (indexed(m))
        strmap_put(&m->index, name, item);
}

void members_remove(struct members *m, const char *name)
{
    cJSON *old = members_get(m, name);
    if (!old)
        return;
    cJSON_Delete(cJSON_DetachItemViaPointer(m->object, old));
    if (indexed(m))
        strmap_remove(&m->index, name);
}

bool members_may_repeat(const cJSON *object)
{
    int count = 0;
    for (const cJSON *member = object->child; member; member = member->next) {
        if (++count > SMALL / 2)
            return true;
        for (const cJSON *earlier = object->child; earlier != member; earlier = earlier->next)
            if (same_text(earlier->string, member->string))
                return true;
    }
    return false;
}

void members_clear(struct members *m)
{
    strmap_clear(&m->index, NULL);
}
