/* With a large store, the server answers before its largest watch caches are loaded. Until a cache
 * is, reading it with the functions of cacher.h fails an assertion, because it would look empty.
 * The functions of storage.h are safe: they read the store instead. */
#pragma once
#include "apiserver/storage/cacher.h"
#include "common/base/error.h"

/* Once this is false, it stays so for longer than a request lasts. False for NULL. */
bool cache_is_loading(struct cache *cache);
/* Fails with 429 and Retry-After while it is loading. */
bool cache_require_loaded(struct cache *cache, struct error **err);
/* The same, after waiting for as long as a request may wait for the store. */
bool cache_wait_loaded(struct cache *cache, struct error **err);

/* Starts loading the deferred caches in the background. */
bool storage_load_deferred(struct storage *storage, struct error **err);
/* Whether one of them has failed to load, and has not succeeded since. */
bool storage_load_is_failing(const struct storage *storage);

/* True if nothing loads this cache unless a request calls cache_load_on_demand(), which blocks. */
bool cache_awaits_demand(struct cache *cache);
bool cache_load_on_demand(struct cache *cache, struct error **err);
