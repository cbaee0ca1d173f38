/* Keeps a SPDY client of exec or attach from taking a cut connection for success. client-go reads
 * the error stream to its end, and exits with 0 if that stream was empty. */
#pragma once
#include "common/http/tunnel_relay.h"

/* A codec for a tunnel whose server has agreed to this X-Stream-Protocol-Version. NULL if that is
 * NULL or a version without exit statuses. */
struct tunnel_codec *exit_status_guard_new(const char *protocol);
void exit_status_guard_free(struct tunnel_codec *codec); /* NULL is allowed */
