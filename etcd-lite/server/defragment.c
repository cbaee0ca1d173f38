#include "etcd-lite/server/defragment.h"

void defragment_note_begun(struct defragmentations *d)
{
    queue_append(&d->writing, &d->requested);
}

void defragment_note_written(struct server *s, struct defragmentations *d, enum kv_status status)
{
    if (status)
        queue_fail(s, &d->writing, status);
    for (struct op *op = d->writing.head; op; op = op->next)
        op->deadline_ms = server_deadline_ms(s); /* the base may take any time, but the rest not */
    queue_append(&d->storing, &d->writing);
}

void defragment_note_stored(struct server *s, struct defragmentations *d)
{
    for (struct op *op; (op = queue_pop(&d->storing));)
        op_finish(s, op, KV_OK);
}

bool defragment_note_dropped(struct defragmentations *d)
{
    queue_append(&d->requested, &d->writing);
    queue_append(&d->requested, &d->storing);
    return d->requested.head != NULL;
}

void defragment_tick(struct server *s, struct defragmentations *d, int64_t now_ms)
{
    enum kv_status trouble = server_trouble(s);
    if (trouble && trouble != KV_BEHIND)
        defragment_fail_all(s, d, trouble);
    queue_expire(s, &d->storing, now_ms);
}

void defragment_fail_all(struct server *s, struct defragmentations *d, enum kv_status status)
{
    defragment_note_dropped(d);
    queue_fail(s, &d->requested, status);
}
