/* OpenSSL's cipher lists, such as "HIGH:!aNULL", for the usual suites of TLS 1.2. */
#pragma once
#include <cjson/cJSON.h>
#include <gnutls/gnutls.h>
#include <stdbool.h>
#include "common/base/buf.h"

/* OpenSSL's names of the suites that the list selects. NULL if it is malformed or selects none. */
cJSON *cipher_list_read(const char *text);
/* Appends the part of a GnuTLS priority string that enables these suites, and their mixtures. */
void cipher_list_add_priorities(const cJSON *suites, struct buf *priorities);
/* Has the session agreed on one of them? As in OpenSSL, the list does not apply to TLS 1.3. */
bool cipher_list_allows(const cJSON *suites, gnutls_session_t session);
