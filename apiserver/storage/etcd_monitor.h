/* Follows who leads the store. It moves the client to the leader, ends the requests that wait at a
 * member which the others have left behind, and makes all requests fail while there is no majority.
 * A store with one address that answers promptly is asked nothing. */
#pragma once
#include "apiserver/storage/etcd_client.h"

struct etcd_monitor;
/* `watch` is moved along with the client. Both are borrowed. */
struct etcd_monitor *etcd_monitor_start(struct etcd_client *client, struct etcd_watch *watch,
                                        struct error **err);
void etcd_monitor_stop(struct etcd_monitor *monitor); /* accepts NULL */
