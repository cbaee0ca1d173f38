/* The first document of a family with a certain structure becomes a "model": an array of its nodes
 * in document order, with their values. A packed document is a reference to its model, one bit for
 * each node that says whether the value differs, and the values that do. Unpacking copies no text.
 * A model of many documents also keeps its own tree, so that their trees can point into it wherever
 * nothing differs. */
#include "common/json/json_packed.h"
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include "common/base/buf.h"
#include "common/base/mem.h"
#include "common/base/strmap.h"
#include "common/base/text.h"

enum { TREE_FROM_USERS = 64, HAS_VALUE = cJSON_String | cJSON_Raw | cJSON_Number };

struct model_node {
    char *name;
    uint32_t end;   /* the index after its last descendant */
    uint32_t value; /* an offset in the model's text */
    int type;
};

struct model {
    size_t users;    /* under the lock */
    const char *key; /* in `models`; NULL if another model has the same hash */
    cJSON *tree;     /* NULL until it has had many users */
    char *text;
    uint32_t count;
    struct model_node nodes[];
};

struct json_packed {
    struct model *model;
    atomic_uint refs;
    uint32_t unpacked_nodes; /* less than the model's count: the rest is in the model's tree */
    char data[];             /* the bits, then the values */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct strmap models;

/* --- values: a number's double, then the text with its NUL --- */

static const char *text_of(const cJSON *item)
{
    return item->valuestring ? item->valuestring : "";
}

static void write_value(struct buf *out, const cJSON *item)
{
    if (item->type & cJSON_Number)
        buf_add(out, &item->valuedouble, sizeof(double));
    buf_add(out, text_of(item), strlen(text_of(item)) + 1);
}

static bool has_value(const cJSON *item, const char *value)
{
    if (!(item->type & cJSON_Number))
        return strcmp(value, text_of(item)) == 0;
    char bytes[sizeof(double)];
    memcpy(bytes, &item->valuedouble, sizeof bytes);
    return !memcmp(value, bytes, sizeof bytes) && !strcmp(value + sizeof bytes, text_of(item));
}

/* Returns the value's text. */
static char *read_value(cJSON *item, char *value)
{
    if (!(item->type & cJSON_Number))
        return item->valuestring = value;
    double number;
    memcpy(&number, value, sizeof number);
    value += sizeof number;
    item->valuedouble = number;
    item->valueint = number >= INT_MAX ? INT_MAX : number > INT_MIN ? (int)number : INT_MIN;
    item->valuestring = *value ? value : NULL;
    return value;
}

/* --- unpacking --- */

struct unpacking {
    const struct model *model;
    cJSON *model_tree; /* NULL: every node is built */
    const char *bits;
    uint32_t next_change; /* the index of a node, or the model's count */
    char *next_value;
    cJSON *next_node;
};

static size_t bytes_for_bits(const struct model *model)
{
    return ((size_t)model->count + CHAR_BIT - 1) / CHAR_BIT;
}

static uint32_t find_change(const struct unpacking *u, uint32_t from)
{
    for (; from < u->model->count; from += CHAR_BIT - from % CHAR_BIT) {
        unsigned rest = (unsigned char)u->bits[from / CHAR_BIT] >> from % CHAR_BIT;
        if (rest)
            return from + (uint32_t)__builtin_ctz(rest);
    }
    return u->model->count;
}

static cJSON *unpack_members(struct unpacking *u, uint32_t index, uint32_t end)
{
    cJSON *first = NULL, **link = &first;
    while (index < end && (!u->model_tree || u->next_change < end)) {
        const struct model_node *node = &u->model->nodes[index];
        cJSON *item = *link = u->next_node++;
        *item = (cJSON){
            .string = node->name, .type = node->type, .valueint = !!(node->type & cJSON_True)};
        if (index == u->next_change) {
            u->next_value = strchr(read_value(item, u->next_value), '\0') + 1;
            u->next_change = find_change(u, index + 1);
        } else if (node->type & HAS_VALUE) {
            read_value(item, u->model->text + node->value);
        } else {
            item->child = unpack_members(u, index + 1, node->end);
        }
        link = &item->next;
        index = node->end;
    }
    if (index < end)
        *link = &u->model_tree[index];
    return first;
}

/* How many nodes unpack_members() builds with the model's tree. */
static uint32_t count_members(struct unpacking *u, uint32_t index, uint32_t end)
{
    uint32_t count = 0;
    for (; u->next_change < end; index = u->model->nodes[index].end, count++) {
        if (index == u->next_change)
            u->next_change = find_change(u, index + 1);
        else
            count += count_members(u, index + 1, u->model->nodes[index].end);
    }
    return count;
}

static struct unpacking begin_unpacking(const struct json_packed *packed)
{
    struct unpacking u = {.model = packed->model,
                          .bits = packed->data,
                          .next_value = (char *)packed->data + bytes_for_bits(packed->model)};
    u.next_change = find_change(&u, 0);
    return u;
}

size_t json_unpacked_nodes(const struct json_packed *packed)
{
    return packed->unpacked_nodes;
}

cJSON *json_unpack(const struct json_packed *packed, cJSON *nodes)
{
    struct unpacking u = begin_unpacking(packed);
    u.next_node = nodes;
    u.model_tree = packed->unpacked_nodes < u.model->count ? u.model->tree : NULL;
    return unpack_members(&u, 0, u.model->count);
}

/* --- models --- */

struct flat_node {
    const cJSON *item;
    uint32_t end;
};

/* A tree's nodes in document order, and the hash of its structure. */
struct flat_tree {
    struct flat_node *nodes;
    uint32_t count, capacity;
    uint64_t hash;
};

/* The names that json_keys.c keeps are never freed, and are known by their address. */
static bool owns_name(const cJSON *item)
{
    return item->string && !(item->type & cJSON_StringIsConst);
}

static void flatten(struct flat_tree *flat, const cJSON *item)
{
    ARRAY_RESERVE(flat->nodes, flat->count, flat->capacity);
    uint32_t index = flat->count++;
    for (const cJSON *child = item->child; child; child = child->next)
        flatten(flat, child);
    flat->nodes[index] = (struct flat_node){item, flat->count};
    uint64_t name = owns_name(item) ? text_hash(0, item->string) : (uintptr_t)item->string;
    uint64_t place = (uint64_t)item->type << 48 | (uint64_t)index << 20;
    flat->hash = (flat->hash ^ flat->hash >> 32 ^ name ^ place) * 0x9e3779b97f4a7c15;
}

static bool has_structure(const struct flat_tree *flat, const struct model *model)
{
    if (flat->count != model->count)
        return false;
    for (uint32_t i = 0; i < flat->count; i++) {
        const struct model_node *node = &model->nodes[i];
        const cJSON *item = flat->nodes[i].item;
        bool same_name = node->name == item->string ||
                         (node->name && item->string && !strcmp(node->name, item->string));
        if (!same_name || node->type != item->type || node->end != flat->nodes[i].end)
            return false;
    }
    return true;
}

static struct model *model_new(const struct flat_tree *flat)
{
    struct model *model = mem_alloc(sizeof *model + flat->count * sizeof(struct model_node));
    cleanup_buf struct buf text = {0};
    model->count = flat->count;
    for (uint32_t i = 0; i < flat->count; i++) {
        const cJSON *item = flat->nodes[i].item;
        if (owns_name(item))
            buf_add(&text, item->string, strlen(item->string) + 1);
        model->nodes[i] =
            (struct model_node){item->string, flat->nodes[i].end, (uint32_t)text.len, item->type};
        if (item->type & HAS_VALUE)
            write_value(&text, item);
    }
    model->text = mem_dup(text.data, text.len);
    for (uint32_t i = 0; i < flat->count; i++) {
        struct model_node *node = &model->nodes[i];
        if (owns_name(flat->nodes[i].item))
            node->name = model->text + node->value - (strlen(node->name) + 1);
    }
    return model;
}

static void build_tree(struct model *model)
{
    model->tree = mem_alloc(model->count * sizeof(cJSON));
    struct unpacking u = {.model = model, .next_change = model->count, .next_node = model->tree};
    unpack_members(&u, 0, model->count);
}

/* Finds or creates the model, and counts one more user. */
static struct model *use_model(const struct flat_tree *flat, bool *has_tree)
{
    cleanup_buf struct buf key = {0};
    buf_add_uint(&key, flat->hash);
    pthread_mutex_lock(&lock);
    struct strmap_entry *entry = strmap_at(&models, key.data);
    struct model *model = entry->value;
    if (!model || !has_structure(flat, model))
        model = model_new(flat);
    if (!entry->value) {
        entry->value = model;
        model->key = entry->key;
    }
    if (++model->users >= TREE_FROM_USERS && !model->tree)
        build_tree(model);
    *has_tree = model->tree != NULL;
    pthread_mutex_unlock(&lock);
    return model;
}

static void release_model(struct model *model)
{
    pthread_mutex_lock(&lock);
    if (--model->users == 0) {
        strmap_remove(&models, model->key);
        free(model->tree);
        free(model->text);
        free(model);
    }
    pthread_mutex_unlock(&lock);
}

/* --- packing --- */

static struct json_packed *pack_differences(const struct flat_tree *flat, struct model *model)
{
    enum { USUAL_VALUE_BYTES = 256 };
    const size_t bits_at = offsetof(struct json_packed, data);
    cleanup_buf struct buf out = {0};
    buf_reserve(&out, bits_at + bytes_for_bits(model) + USUAL_VALUE_BYTES);
    out.len = bits_at + bytes_for_bits(model);
    memset(out.data, 0, out.len);
    for (uint32_t i = 0; i < flat->count; i++) {
        const cJSON *item = flat->nodes[i].item;
        if (!(item->type & HAS_VALUE) || has_value(item, model->text + model->nodes[i].value))
            continue;
        ((unsigned char *)out.data)[bits_at + i / CHAR_BIT] |= 1U << i % CHAR_BIT;
        write_value(&out, item);
    }
    struct json_packed *packed = mem_dup(out.data, out.len);
    packed->model = model;
    atomic_init(&packed->refs, 1);
    return packed;
}

struct json_packed *json_pack(const cJSON *tree, const char *family)
{
    enum { USUAL_NODES = 128 };
    cJSON root = *tree; /* without the name that it may have had as a member */
    root.string = NULL;
    root.type &= ~cJSON_StringIsConst;
    struct flat_tree flat = {.nodes = mem_realloc(NULL, USUAL_NODES * sizeof(struct flat_node)),
                             .capacity = USUAL_NODES,
                             .hash = text_hash(TEXT_HASH_START, family)};
    flatten(&flat, &root);
    bool has_tree;
    struct json_packed *packed = pack_differences(&flat, use_model(&flat, &has_tree));
    struct unpacking u = begin_unpacking(packed);
    packed->unpacked_nodes = has_tree ? count_members(&u, 0, flat.count) : flat.count;
    free(flat.nodes);
    return packed;
}

struct json_packed *json_packed_ref(struct json_packed *packed)
{
    atomic_fetch_add_explicit(&packed->refs, 1, memory_order_relaxed);
    return packed;
}

void json_packed_unref(struct json_packed *packed)
{
    if (!packed || atomic_fetch_sub_explicit(&packed->refs, 1, memory_order_acq_rel) > 1)
        return;
    release_model(packed->model);
    free(packed);
}
