-- What nginx's Lua module has no functions for, through the FFI. The structures are the first members of nginx's, which are the same in
-- all builds with --with-compat, and of Linux's struct tcp_info.
local ffi = require "ffi"
local get_request = require("resty.core.base").get_request
local internals = {}

ffi.cdef([[
    struct ingress_event { void *data; unsigned other_flags:11, timer_set:1; int available; void *handler, *index, *log; char timer[1]; };
    struct ingress_connection {
        void *data; struct ingress_event *read, *write; int fd; void *before_ssl[$]; struct { void *openssl; } *ssl;
    };
    struct ingress_upstream { void *handlers[2]; struct ingress_connection *connection; };
    struct ingress_upstream_settings { uintptr_t upstream, timeouts[3], next_upstream_timeout, sizes[12], next_upstream; };
    struct ingress_request {
        uint32_t signature; struct ingress_connection *connection; void *ctx, *conf[3], *handlers[2], *cache;
        struct ingress_upstream *upstream;
    };
    struct ingress_tcp_info {
        uint8_t state, ca_state, retransmits, probes, flags[4];
        uint32_t timers_and_sizes[4], unacked, counts_and_times[7], last_ack_recv_ms;
    };
    extern char ngx_event_timer_rbtree[1];
    void ngx_rbtree_delete(void *tree, void *node);
    struct ingress_connection *ngx_get_connection(int fd, void *log);
    void ngx_free_connection(struct ingress_connection *connection);
    int getpagesize(void);
    int madvise(uintptr_t address, size_t length, int advice);
    int SSL_set_cipher_list(void *ssl, const char *list);
    int getsockopt(int fd, int level, int name, void *value, uint32_t *length);
    int connect(int fd, const void *address, uint32_t length);
    int shutdown(int fd, int how);
]], ngx.config.nginx_version >= 1025000 and 15 or 14) -- 1.25 has added a member for QUIC
local IPPROTO_TCP, TCP_INFO, SHUT_RDWR, MADV_DONTNEED = 6, 11, 2, 4
local UNSPECIFIED_ADDRESS = ffi.new("char[16]")
local REQUEST, WORDS, SETTINGS = ffi.typeof("struct ingress_request *"), ffi.typeof("uintptr_t *"),
    ffi.typeof("struct ingress_upstream_settings *")
local CONNECTION = ffi.typeof("struct ingress_connection *")
local SEARCHED_WORDS = 64

local function address_of(pointer)
    return tonumber(ffi.cast("uintptr_t", pointer))
end

-- The current request. The pointer is valid while that request's ngx.ctx is among those of watcher().
function internals.request()
    return ffi.cast(REQUEST, get_request())
end

-- Returns a function that starts calling check(ngx.ctx[key]) at this interval, for each request that has such a value. When check()
-- returns false, the value is removed. No timer runs while there are none.
function internals.watcher(key, seconds, check)
    local is_scheduled, schedule = false, nil
    local function check_all(is_exiting)
        is_scheduled = false
        -- A request's ngx.ctx leaves this table when its memory is freed.
        for _, ctx in pairs(debug.getregistry().ngx_lua_ctx_tables) do
            if type(ctx) == "table" and ctx[key] then
                if not check(ctx[key]) then
                    ctx[key] = nil
                elseif not is_exiting then
                    schedule()
                end
            end
        end
    end
    function schedule()
        is_scheduled = is_scheduled or ngx.timer.at(seconds, check_all)
    end
    return schedule
end

-- nil for a Unix socket.
function internals.tcp_info(fd)
    local info = ffi.new("struct ingress_tcp_info")
    return ffi.C.getsockopt(fd, IPPROTO_TCP, TCP_INFO, info, ffi.new("uint32_t[1]", ffi.sizeof(info))) == 0 and info or nil
end

-- Makes nginx see a broken connection. For TCP, this also discards what has not been delivered, which shutdown() would not.
function internals.disconnect(fd)
    if internals.tcp_info(fd) then
        return ffi.C.connect(fd, UNSPECIFIED_ADDRESS, ffi.sizeof(UNSPECIFIED_ADDRESS)) == 0
    end
    return ffi.C.shutdown(fd, SHUT_RDWR) == 0
end

-- As nginx's ngx_del_timer().
function internals.cancel_timer(event)
    if event.timer_set == 1 then
        ffi.C.ngx_rbtree_delete(ffi.C.ngx_event_timer_rbtree, event.timer)
        event.timer_set = 0
    end
end

local function release_pages(from, to)
    local page = ffi.C.getpagesize()
    from, to = from + page - from % page, to - to % page
    if from < to then
        ffi.C.madvise(from, to - from, MADV_DONTNEED)
    end
end

-- A new worker marks the two events of each of its free connections, which makes 3 MB resident. nginx clears an event before it uses
-- it, so this returns those pages to the kernel. Call it before the worker accepts connections, while the free ones are in order.
function internals.release_unused_events()
    local first = ffi.C.ngx_get_connection(-1, nil)
    ffi.C.ngx_free_connection(first)
    local last, event_size = first, nil
    while last.data ~= nil do
        local following = ffi.cast(CONNECTION, last.data)
        event_size = event_size or address_of(following.read) - address_of(last.read)
        if address_of(following.read) - address_of(last.read) ~= event_size then
            return
        end
        last = following
    end
    release_pages(address_of(first.read), address_of(last.read))
    release_pages(address_of(first.write), address_of(last.write))
end

-- In the handshake: the cipher suites for TLS 1.2. Returns whether OpenSSL has one of them.
function internals.set_ciphers(list)
    return ffi.C.SSL_set_cipher_list(internals.request().connection.ssl.openssl, list) == 1
end

-- A request's first ngx.balancer.set_timeouts() gives it its own copy of the location's upstream settings. This calls set_timeouts() and
-- returns that copy, or nil. The pointer's place depends on nginx's version, so it is recognized by having changed.
function internals.copy_upstream_settings(set_timeouts)
    local words, before = ffi.cast(WORDS, internals.request().upstream), ffi.new("uintptr_t[?]", SEARCHED_WORDS)
    ffi.copy(before, words, ffi.sizeof(before))
    set_timeouts()
    for i = 0, SEARCHED_WORDS - 1 do
        if words[i] ~= before[i] then
            return before[i] ~= 0 and ffi.cast(SETTINGS, words[i]) or nil
        end
    end
end

return internals
