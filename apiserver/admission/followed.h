/* What admission makes of all objects of a resource (webhook configurations, say), made anew when
 * they have changed. Who asks while there are none pays nothing for it. */
#pragma once
#include <cjson/cJSON.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include "apiserver/config/compiled.h"
#include "apiserver/storage/follower.h"

struct followed {
    const char *group, *plural; /* set by the owner, and: */
    /* objects: an array in the order of names, taken. NULL: they ask for nothing. */
    struct compiled *(*compile)(cJSON *objects);

    struct cache_follower follower;
    pthread_mutex_t mutex; /* guards now, and that one compiles at a time */
    struct compiled *now;
    atomic_bool any; /* now is not NULL, or is being made */
};
void followed_start(struct followed *f, struct storage *storage);
/* The newest, held until the caller releases it; NULL: nothing, or it was never started. */
struct compiled *followed_hold(struct followed *f);
