/* A long response that is written item by item and kept compressed until it is sent, so that it is
 * never in memory whole. The items of a list resemble each other, and shrink to about a tenth. */
#pragma once
#include "apiserver/request/gzip_stream.h"
#include "apiserver/request/request.h"

enum { GZIP_MIN = 128 << 10 }; /* Kubernetes' threshold */

/* Zero-initialized is empty. The response is head, the blocks, and tail. */
struct spool {
    struct buf head; /* may be written last: protobuf has the length here */
    struct buf tail; /* append to this */
    struct spool_block *first, *last;
    size_t block_bytes; /* before compression */
    /* For a client that accepts gzip, these take the place of the blocks. */
    struct gzip_stream gzip;
    struct buf deflated;
};

/* Call between items. Turns a long tail into a block. */
void spool_compact(struct spool *spool, const struct api_request *req);
/* Replies with status 200, with gzip if the client accepts it, and leaves the spool empty. */
void spool_reply(struct spool *spool, struct api_request *req, const char *content_type);
