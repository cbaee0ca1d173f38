/* Follows what one DRA driver reports about the health of its devices. Every function but the first
 * accepts NULL, for a driver that reports nothing. */
#pragma once
#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>

struct health_watch;
/* The strings must outlive it. `changed` is called on any thread, with no lock held. */
struct health_watch *health_watch_new(const char *endpoint, const char *service,
                                      void (*changed)(void *userdata), void *userdata);
void health_watch_free(struct health_watch *w);
/* Call it every few seconds, from one thread. Forgets expired reports, and opens the stream if it
 * is closed and the driver is up. now_ms is monotonic. */
void health_watch_poll(struct health_watch *w, bool up, int64_t now_ms);
/* A new {health, message}, or NULL if there is no current report. Thread-safe. */
cJSON *health_watch_get(struct health_watch *w, const char *pool, const char *device);
