-- Ends the attempts that wait for an answer from a node that has become avoided. nginx sees a broken connection, and tries another
-- endpoint if proxy_next_upstream allows it. A connection whose answer has begun, such as a WebSocket, is never touched. Idle
-- connections need nothing: their endpoints are not chosen, and keepalive_timeout closes them.
local avoided = require "avoided"
local internals = require "internals"
local attempts = {}

local TCP_SYN_SENT = 2
local CHECK_SECONDS = 0.1
local CLOCK_ERROR_MS = 50 -- between nginx's cached time and the kernel's ticks
local SAFE_METHODS = {GET = true, HEAD = true, OPTIONS = true}

local function was_never_acknowledged(attempt, info)
    local age_ms = (ngx.now() - attempt.began) * 1000
    return info.state == TCP_SYN_SENT or (info.unacked > 0 and info.last_ack_recv_ms + CLOCK_ERROR_MS >= age_ms)
end

-- A request that has arrived, as on a frozen node, may still be answered. It is only given up if it will be repeated.
local function give_up(attempt, fd)
    local info = internals.tcp_info(fd) -- nil for a socket of the relay
    if ngx.now() >= attempt.expendable_until and not (info and was_never_acknowledged(attempt, info)) then
        return false
    end
    ngx.log(ngx.WARN, "giving up an attempt at ", attempt.endpoint[3] or attempt.endpoint[1], ", whose node does not answer")
    return internals.disconnect(fd)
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

local schedule = internals.watcher("attempt", CHECK_SECONDS, check)

-- Call it in the balancer. rank_of(backend) returns the rank of its best endpoints. Until retry_until, a failure leads to another try.
function attempts.begin(endpoint, backend, rank_of, retry_until)
    if not avoided.is_possible() then
        ngx.ctx.attempt = nil
        return
    end
    local request = internals.request()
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
