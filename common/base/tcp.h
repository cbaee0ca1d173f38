/* TCP connections whose peer may stop reading for as long as it likes. TCP_USER_TIMEOUT is of no
 * use for them, because it also ends a connection whose live peer keeps its window closed. All
 * functions accept other kinds of sockets, and do nothing with them. */
#pragma once
#include <stdbool.h>

enum { TCP_CHECK_PERIOD_MS = 5000 };

/* Turns on keepalive, which ends an idle connection 30 seconds after its peer has vanished, and
 * turns off TCP_USER_TIMEOUT. The owner must then call tcp_abort_if_vanished() regularly. */
void tcp_allow_pauses(int fd);
/* Ends the connection if data is waiting to be sent and the peer's kernel has not answered for 30
 * seconds. Reads and writes then fail, and poll() wakes up. Call it every TCP_CHECK_PERIOD_MS. */
void tcp_abort_if_vanished(int fd);
/* Whether written data still waits for the peer to read. After close(), Linux gives up on such data
 * within minutes. */
bool tcp_has_unsent(int fd);
/* Whether the peer has ended its output or the connection has failed, even if data is still unread.
 * Unlike the others, this one also works for Unix sockets. */
bool tcp_has_end_arrived(int fd);
/* While it is on, small writes are collected into large packets. Turning it off sends the rest. */
void tcp_set_cork(int fd, bool is_on);
/* Chooses whether close(), or the death of the process, resets the connection, so that the peer
 * sees an error instead of a clean end. */
void tcp_set_reset_on_close(int fd, bool resets);
