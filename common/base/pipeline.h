/* Passes items from the caller to a function, in order and one at a time. After the first few
 * hundred, the function runs on a thread of its own, so that both sides work at once. */
#pragma once
#include <stddef.h>

struct pipeline;
struct pipeline *pipeline_new(size_t item_size, void (*consume)(void *ctx, const void *item),
                              void *ctx);
/* Copies the item. Waits while a few thousand have not been consumed. Items are passed on in
 * batches, so the last ones wait for pipeline_finish(). */
void pipeline_put(struct pipeline *p, const void *item);
/* Waits until all items have been consumed, and frees the pipeline. Accepts NULL. */
void pipeline_finish(struct pipeline *p);
