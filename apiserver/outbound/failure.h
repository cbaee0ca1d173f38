/* Why a call got no answer, in the words of Go's net/http, which people know and look for. */
#pragma once
#include "apiserver/outbound/call.h"
#include "apiserver/outbound/libcurl.h"

/* Sets c->error. message: libcurl's own, perhaps empty. */
void outbound_failure(const struct libcurl *curl, CURL *easy, CURLcode result, const char *message,
                      struct outbound_call *c);
