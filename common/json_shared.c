/* Hash consing: the members of an array or object lie in one counted block with their strings, and
 * a table finds the block of equal content. Blocks are made from the leaves up, so two of them are
 * equal when their scalars are and their containers point to the same blocks. */
#include "common/json_shared.h"
#include <assert.h>
#include <pthread.h>
#include <stddef.h>
#include <string.h>
#include "common/mem.h"
#include "common/strmap.h"
#include "common/text.h"

/* The members of an object, of its metadata, spec and status are seldom another's: an entry of the
 * table would cost more than it saves. */
enum { SHARED_FROM_DEPTH = 3, KEY_SIZE = 12 };

struct block {
    uint32_t refs;
    bool in_table;
    cJSON members[]; /* then their strings */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct strmap blocks; /* by the hash of their content; of two that collide, the first */

static struct block *block_of(cJSON *first)
{
    return (struct block *)((char *)first - offsetof(struct block, members));
}

/* Names that json_keys.c keeps live for ever, and need no copy. */
static const char *own_name(const cJSON *member)
{
    return member->type & cJSON_StringIsConst ? NULL : member->string;
}

static void hash_members(const cJSON *first, char key[KEY_SIZE])
{
    uint64_t hash = 0;
    for (const cJSON *m = first; m; m = m->next) {
        uint64_t number;
        memcpy(&number, &m->valuedouble, sizeof number);
        hash = (hash ^ (hash >> 32) ^ (uint64_t)m->type) * 0x9e3779b97f4a7c15;
        hash ^= (uintptr_t)m->child ^ (number >> 32) ^ number;
        hash = text_hash(hash, m->string ? m->string : "");
        hash = text_hash(hash, m->valuestring ? m->valuestring : "");
    }
    for (int i = 0; i < KEY_SIZE - 1; i++, hash >>= 6)
        key[i] = (char)('0' + (hash & 63));
    key[KEY_SIZE - 1] = '\0';
}

static bool same_or_absent(const char *a, const char *b)
{
    return a == b || (a && b && !strcmp(a, b));
}

static bool members_equal(const cJSON *a, const cJSON *b)
{
    for (; a && b; a = a->next, b = b->next)
        if (a->type != b->type || a->child != b->child || a->valuedouble != b->valuedouble ||
            !same_or_absent(a->string, b->string) ||
            !same_or_absent(a->valuestring, b->valuestring))
            return false;
    return !a && !b;
}

static void release_members(cJSON *first)
{
    if (!first || --block_of(first)->refs)
        return;
    if (block_of(first)->in_table) {
        char key[KEY_SIZE];
        hash_members(first, key);
        const struct block *removed = strmap_remove(&blocks, key);
        assert(removed == block_of(first)); /* else somebody has changed a shared tree */
        (void)removed;
    }
    for (cJSON *m = first; m; m = m->next)
        release_members(m->child);
    free(block_of(first));
}

/* The block that is equal to `made`, which is then freed; or `made`. */
static struct block *intern_block(struct block *made)
{
    char key[KEY_SIZE];
    hash_members(made->members, key);
    struct strmap_entry *entry = strmap_at(&blocks, key);
    struct block *known = entry->value;
    if (!known) {
        entry->value = made;
        made->in_table = true;
    } else if (members_equal(known->members, made->members)) {
        known->refs++;
        release_members(made->members);
        return known;
    }
    return made;
}

static char *put_text(char **room, const char *text)
{
    char *copy = *room;
    *room = stpcpy(copy, text) + 1;
    return copy;
}

/* Copies the members from `first` up to, but not including, `end`. */
static cJSON *share_members(const cJSON *first, const cJSON *end, int depth)
{
    size_t count = 0, text_size = 0;
    for (const cJSON *m = first; m != end; m = m->next, count++)
        text_size += (own_name(m) ? strlen(m->string) + 1 : 0) +
                     (m->valuestring ? strlen(m->valuestring) + 1 : 0);
    if (!count)
        return NULL;
    struct block *block = mem_alloc(sizeof *block + count * sizeof(cJSON) + text_size);
    block->refs = 1;
    cJSON *copy = block->members, *last = copy + count - 1;
    char *room = (char *)(last + 1);
    for (const cJSON *m = first; m != end; m = m->next, copy++) {
        *copy = *m;
        copy->prev = m == first ? last : copy - 1;
        copy->next = copy == last ? NULL : copy + 1;
        copy->child = share_members(m->child, NULL, depth + 1);
        if (own_name(m))
            copy->string = put_text(&room, m->string);
        if (m->valuestring)
            copy->valuestring = put_text(&room, m->valuestring);
    }
    return (depth < SHARED_FROM_DEPTH ? block : intern_block(block))->members;
}

cJSON *json_shared_new(const cJSON *tree)
{
    pthread_mutex_lock(&lock);
    cJSON *shared = share_members(tree, tree->next, 0);
    pthread_mutex_unlock(&lock);
    return shared;
}

void json_shared_free(cJSON *shared)
{
    pthread_mutex_lock(&lock);
    release_members(shared);
    pthread_mutex_unlock(&lock);
}
