/* The calls of the client API. One table serves both gRPC and JSON over HTTP. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include "etcd-lite/base/metrics.h"

struct call;
struct rpc;

/* Takes ownership of the call. In a gRPC stream, each request message is a call. */
typedef void gateway_handler(struct call *c);

struct route {
    const char *grpc_path; /* "/etcdserverpb.KV/Range" */
    gateway_handler *handler;
    const char *json_paths; /* for POST, separated by commas; NULL if the call is gRPC only */
    enum call_type type;    /* unary by default */
    bool on_learners;       /* a learner runs the handler too, which may still refuse the request */
    void (*on_gone)(struct rpc *r); /* optional; see struct rpc_method */
};

/* ROUTE(gRPC method, handler, JSON paths, other members by name). It also declares the handler. */
#define GATEWAY_ROUTES(ROUTE)                                                                      \
    ROUTE("KV/Range", handle_range, "/v3/kv/range", .on_learners = true)                           \
    ROUTE("KV/Put", handle_put, "/v3/kv/put")                                                      \
    ROUTE("KV/DeleteRange", handle_delete_range, "/v3/kv/deleterange")                             \
    ROUTE("KV/Txn", handle_txn, "/v3/kv/txn")                                                      \
    ROUTE("KV/Compact", handle_compaction, "/v3/kv/compaction")                                    \
    ROUTE("Watch/Watch", handle_watch, "/v3/watch", .type = CALL_BIDI_STREAM,                      \
          .on_gone = watch_on_gone)                                                                \
    ROUTE("Lease/LeaseGrant", handle_lease_grant, "/v3/lease/grant")                               \
    ROUTE("Lease/LeaseRevoke", handle_lease_revoke, "/v3/lease/revoke,/v3/kv/lease/revoke")        \
    ROUTE("Lease/LeaseKeepAlive", handle_lease_keep_alive, "/v3/lease/keepalive",                  \
          .type = CALL_BIDI_STREAM)                                                                \
    ROUTE("Lease/LeaseTimeToLive", handle_lease_time_to_live,                                      \
          "/v3/lease/timetolive,/v3/kv/lease/timetolive")                                          \
    ROUTE("Lease/LeaseLeases", handle_lease_leases, "/v3/lease/leases,/v3/kv/lease/leases")        \
    ROUTE("Cluster/MemberList", handle_member_list, "/v3/cluster/member/list")                     \
    ROUTE("Cluster/MemberAdd", handle_member_add, "/v3/cluster/member/add")                        \
    ROUTE("Cluster/MemberRemove", handle_member_remove, "/v3/cluster/member/remove")               \
    ROUTE("Cluster/MemberUpdate", handle_member_update, "/v3/cluster/member/update")               \
    ROUTE("Cluster/MemberPromote", handle_member_promote, "/v3/cluster/member/promote")            \
    ROUTE("Maintenance/Alarm", handle_alarm, "/v3/maintenance/alarm")                              \
    ROUTE("Maintenance/Status", handle_status, "/v3/maintenance/status", .on_learners = true)      \
    ROUTE("Maintenance/Defragment", handle_defragment, "/v3/maintenance/defragment")               \
    ROUTE("Maintenance/Hash", handle_hash, NULL)                                                   \
    ROUTE("Maintenance/HashKV", handle_hash_kv, "/v3/maintenance/hash,/v3/maintenance/hashkv")     \
    ROUTE("Maintenance/Snapshot", handle_snapshot, "/v3/maintenance/snapshot",                     \
          .type = CALL_SERVER_STREAM, .on_learners = true)                                         \
    ROUTE("Maintenance/MoveLeader", handle_move_leader, "/v3/maintenance/transfer-leadership")     \
    ROUTE("Auth/AuthEnable", handle_auth_enable, "/v3/auth/enable")                                \
    ROUTE("Auth/AuthDisable", handle_auth_nothing, "/v3/auth/disable")                             \
    ROUTE("Auth/AuthStatus", handle_auth_status, "/v3/auth/status")                                \
    ROUTE("Auth/Authenticate", handle_authenticate, "/v3/auth/authenticate")                       \
    ROUTE("Auth/UserAdd", handle_auth_add, "/v3/auth/user/add")                                    \
    ROUTE("Auth/UserGet", handle_auth_user, "/v3/auth/user/get")                                   \
    ROUTE("Auth/UserList", handle_auth_nothing, "/v3/auth/user/list")                              \
    ROUTE("Auth/UserDelete", handle_auth_user, "/v3/auth/user/delete")                             \
    ROUTE("Auth/UserChangePassword", handle_auth_user, "/v3/auth/user/changepw")                   \
    ROUTE("Auth/UserGrantRole", handle_auth_user, "/v3/auth/user/grant")                           \
    ROUTE("Auth/UserRevokeRole", handle_auth_user, "/v3/auth/user/revoke")                         \
    ROUTE("Auth/RoleAdd", handle_auth_add, "/v3/auth/role/add")                                    \
    ROUTE("Auth/RoleGet", handle_auth_role, "/v3/auth/role/get")                                   \
    ROUTE("Auth/RoleList", handle_auth_nothing, "/v3/auth/role/list")                              \
    ROUTE("Auth/RoleDelete", handle_auth_role, "/v3/auth/role/delete")                             \
    ROUTE("Auth/RoleGrantPermission", handle_auth_role, "/v3/auth/role/grant")                     \
    ROUTE("Auth/RoleRevokePermission", handle_auth_role, "/v3/auth/role/revoke")

#define DECLARE_HANDLER(method, function, ...) gateway_handler function;
GATEWAY_ROUTES(DECLARE_HANDLER)
#undef DECLARE_HANDLER
void watch_on_gone(struct rpc *r);

extern const struct route routes[];
extern const size_t route_count;

/* Returns NULL if no call has this HTTP path. */
const struct route *route_find_json(const char *path);
