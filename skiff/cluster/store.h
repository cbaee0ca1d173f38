/* Requests to the store, through the JSON gateway that etcd-lite and etcd both have. */
#pragma once
#include "skiff/machine/machine.h"

/* The URL of the member on a host; with host NULL, that of this machine's store, local or external.
 * The caller frees it. */
char *store_client_url(const struct machine *machine, const char *host);
char *store_peer_url(const char *host);
/* The members as the gateway lists them (ID, name, peerURLs, clientURLs), as a new array. */
cJSON *store_members(const struct machine *machine, const char *url, struct error **err);
/* The member with this name or peer URL, or NULL. peer_url may be NULL. */
const cJSON *store_find_member(const cJSON *members, const char *name, const char *peer_url);
const char *store_member_url(const cJSON *member); /* "" until it has started */
const char *store_member_peer_url(const cJSON *member);
bool store_remove_member(const struct machine *machine, const char *url, const cJSON *member,
                         struct error **err);
/* Adds this machine as a member, in place of a former one of its name or address, and records the
 * flags that its store must start with. */
bool store_add_self(struct machine *machine, const char *url, struct error **err);
/* Makes the member list name this machine's present address. */
bool store_record_own_address(const struct machine *machine, struct error **err);
/* Records the flags of a new store whose only member is this machine. */
void store_begin_alone(struct machine *machine);
bool store_has_data(void);
/* Whether the member has a leader and no alarm. */
bool store_is_healthy(const struct machine *machine, const char *url, struct error **err);
/* Writes what `etcdctl snapshot save` would write. */
bool store_save_snapshot(const struct machine *machine, const char *path, struct error **err);
