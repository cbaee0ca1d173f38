-- Ends the attempts that wait for an answer from a node that has become avoided. nginx sees a broken connection, and tries another
-- endpoint if proxy_next_upstream allows it. A connection whose answer has begun, such as a WebSocket, is never touched. Idle
-- connections need nothing: their endpoints are not chosen, and keepalive_timeout closes them.
local avoided = require "avoided"
local ffi = require "ffi"
local get_request = require("resty.core.base").get_request
local attempts = {}

-- Lua has no function for an attempt's socket. These are the first members of nginx's structures, which are the same in all builds with
-- --with-compat, and of Linux's struct tcp_info.
ffi.cdef [[
    struct ingress_connection { void *data, *read, *write; int fd; };
    struct ingress_upstream { void *handlers[2]; struct ingress_connection *connection; };
    struct ingress_request {
        uint32_t signature; void *connection, *ctx, *conf[3], *handlers[2], *cache; struct ingress_upstream *upstream;
    };
    struct ingress_tcp_info { uint8_t state, flags[7]; uint32_t timers_and_sizes[4], unacked, counts_and_times[7], last_ack_recv_ms; };
    int getsockopt(int fd, int level, int name, void *value, uint32_t *length);
    int connect(int fd, const void *address, uint32_t length);
    int shutdown(int fd, int how);
]]
local IPPROTO_TCP, TCP_INFO, TCP_SYN_SENT, SHUT_RDWR = 6, 11, 2, 2
local UNSPECIFIED_ADDRESS = ffi.new("char[16]")
local CHECK_SECONDS = 0.1
local CLOCK_ERROR_MS = 50 -- between nginx's cached time and the kernel's ticks
local SAFE_METHODS = {GET = true, HEAD = true, OPTIONS = true}
local is_scheduled = false

-- nil for a socket of the relay.
local function tcp_info(fd)
    local info = ffi.new("struct ingress_tcp_info")
    return ffi.C.getsockopt(fd, IPPROTO_TCP, TCP_INFO, info, ffi.new("uint32_t[1]", ffi.sizeof(info))) == 0 and info or nil
end

local function was_never_acknowledged(attempt, info)
    local age_ms = (ngx.now() - attempt.began) * 1000
    return info.state == TCP_SYN_SENT or (info.unacked > 0 and info.last_ack_recv_ms + CLOCK_ERROR_MS >= age_ms)
end

-- A request that has arrived, as on a frozen node, may still be answered. It is only given up if it will be repeated.
local function give_up(attempt, fd)
    local info = tcp_info(fd)
    if ngx.now() >= attempt.expendable_until and not (info and was_never_acknowledged(attempt, info)) then
        return false
    end
    ngx.log(ngx.WARN, "giving up an attempt at ", attempt.endpoint[3] or attempt.endpoint[1], ", whose node does not answer")
    if info then -- unlike shutdown(), this also discards what has not been delivered
        return ffi.C.connect(fd, UNSPECIFIED_ADDRESS, ffi.sizeof(UNSPECIFIED_ADDRESS)) == 0
    end
    return ffi.C.shutdown(fd, SHUT_RDWR) == 0
end

-- Returns whether the attempt is still waiting.
local function check(attempt)
    local connection = attempt.upstream.connection
    if connection == nil or connection.data ~= attempt.request then
        return false
    end
    local has_better = avoided.rank(attempt.endpoint) == avoided.LOST and attempt.rank_of(attempt.backend) < avoided.LOST
    return not (has_better and give_up(attempt, connection.fd))
end

local schedule

local function check_all(is_exiting)
    is_scheduled = false
    -- A request's ngx.ctx leaves this table when its memory is freed, so the pointers of these attempts are valid.
    for _, ctx in pairs(debug.getregistry().ngx_lua_ctx_tables) do
        if type(ctx) == "table" and ctx.attempt then
            if not check(ctx.attempt) then
                ctx.attempt = nil
            elseif not is_exiting then
                schedule()
            end
        end
    end
end

function schedule()
    is_scheduled = is_scheduled or ngx.timer.at(CHECK_SECONDS, check_all)
end

-- Call it in the balancer. rank_of(backend) returns the rank of its best endpoints. Until retry_until, a failure leads to another try.
function attempts.begin(endpoint, backend, rank_of, retry_until)
    if not avoided.is_possible() then
        ngx.ctx.attempt = nil
        return
    end
    local request = ffi.cast("struct ingress_request *", get_request())
    ngx.ctx.attempt = {request = request, upstream = request.upstream, endpoint = endpoint, backend = backend, rank_of = rank_of,
                       began = ngx.now(), expendable_until = SAFE_METHODS[ngx.req.get_method()] and retry_until or 0}
    schedule()
end

-- Call it after begin() if nobody needs the answer.
function attempts.allow_giving_up()
    local attempt = ngx.ctx.attempt
    if attempt then
        attempt.expendable_until = math.huge
    end
end

-- Call it when the headers of an answer have arrived.
function attempts.answered()
    ngx.ctx.attempt = nil
end

return attempts
