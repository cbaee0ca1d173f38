/* What all of Skiff's HTTP/2 sessions have in common. */
#pragma once
#include <nghttp2/nghttp2.h>

/* Go's HTTP/2 sends and accepts header values that begin or end with whitespace. From version 1.50
 * on, nghttp2 would reset their stream. */
static inline void http2_accept_padded_values(nghttp2_option *option)
{
#if NGHTTP2_VERSION_NUM >= 0x013200
    nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(option, 1);
#else
    (void)option;
#endif
}
