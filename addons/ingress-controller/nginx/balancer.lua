-- Which of a backend's endpoints a try goes to: in turns, leaving out for a moment those that have just failed, or by what binds the
-- client to one.
local attempts = require "attempts"
local avoided = require "avoided"
local backends = require "backends"
local external_names = require "external_names"
local requests = require "requests"
local retries = require "retries"
local ngx_balancer = require "ngx.balancer"
local balancer = {}

local MORE_TRIES = 2
local FAILED_SECONDS = 2
local SWEEP_SECONDS = 10
local turns = {}  -- backend -> the endpoint that was asked last; each worker's own
local failed = {} -- "address:port" -> until when it is left out
local next_sweep = 0

local function sweep(now)
    next_sweep = now + SWEEP_SECONDS
    for endpoint, ends in pairs(failed) do
        if ends < now then
            failed[endpoint] = nil
        end
    end
    backends.sweep(function(backend) turns[backend] = nil end)
end

-- The endpoints to choose from, and their rank.
local function endpoints(backend)
    if ngx.now() >= next_sweep then
        sweep(ngx.now())
    end
    if type(backend) == "string" and string.find(backend, "://", 1, true) then
        return avoided.best_of(require("gateway").secured_endpoints(backend))
    end
    local list = backends.endpoints(backend)
    return avoided.best_of(list and list.external and external_names.endpoints(list.external) or list)
end

-- "host:port" of an ExternalName Service, or nil.
function balancer.external_name(backend)
    local list = backends.endpoints(backend)
    return list and list.external
end

-- That of the backend's best endpoints; see avoided.lua.
function balancer.rank(backend)
    local list, rank = endpoints(backend)
    return list and (#list > 0 or balancer.external_name(backend)) and rank or math.huge
end

-- Call it before a request is sent there. It may wait for DNS.
function balancer.has_endpoints(backend)
    local name = balancer.external_name(backend)
    if name then
        external_names.resolve(name)
    end
    local list = endpoints(backend)
    return list and #list > 0
end

-- The upstream for proxy_pass. No connections are kept to an ExternalName, whose address may serve other names too.
function balancer.server_of(backend)
    return balancer.external_name(backend) and "alone" or "backend"
end

local function name_of(endpoint)
    return endpoint[1] .. ":" .. endpoint[2]
end

-- What stands for an endpoint or a backend in a cookie: no client reads addresses there.
function balancer.digest(name)
    return ngx.md5(name)
end

-- --- cookies that bind a client to an endpoint: "DIGEST OF ENDPOINT|DIGEST OF BACKEND" ---

local function cookie_name(settings)
    return settings["session-cookie-name"] or "INGRESSCOOKIE"
end

local function bound(settings)
    return string.match(ngx.var["cookie_" .. cookie_name(settings)] or "", "^(%x+)|(%x+)$")
end

function balancer.bound_backend(settings)
    local _, backend = bound(settings)
    return backend
end

-- In the phase of the answer's headers: binds the client to the endpoint that has served it, unless it is bound there.
function balancer.bind(request)
    local settings, var = request.settings, ngx.var
    local value = balancer.digest(request.endpoint) .. "|" .. balancer.digest(request.backend)
    if var["cookie_" .. cookie_name(settings)] == value or (request.bound and not settings["session-cookie-change-on-failure"]) then
        return
    end
    local cookie = {cookie_name(settings) .. "=" .. value}
    local function add(name, text)
        if text then
            cookie[#cookie + 1] = name .. (text == true and "" or "=" .. text)
        end
    end
    local expires, secure = settings["session-cookie-expires"], settings["session-cookie-secure"]
    if secure == nil then
        secure = request.https or var.scheme == "https"
    end
    add("Path", settings["session-cookie-path"] or (request.path ~= "" and request.path) or "/")
    add("Domain", settings["session-cookie-domain"])
    add("Expires", expires and ngx.cookie_time(ngx.time() + expires))
    add("Max-Age", settings["session-cookie-max-age"])
    add("SameSite", settings["session-cookie-samesite"])
    add("Secure", secure)
    add("HttpOnly", true)
    require("ngx.resp").add_header("Set-Cookie", table.concat(cookie, "; "))
end

-- --- a try ---

-- By a score that only the request and the endpoint decide: most requests stay where they are when others come or go. One of the `size`
-- best ones. A checksum such as CRC32 would not do: it is linear, so the scores of similar endpoints would depend on each other.
local function by_hash(text, size, list, tried)
    local scored = {}
    for i = 1, #list do
        local name = name_of(list[i])
        if not tried[name] then
            scored[#scored + 1] = {ngx.md5(name .. " " .. text), list[i], name}
        end
    end
    if #scored > 1 then
        table.sort(scored, function(a, b) return a[1] > b[1] end)
    end
    local best = scored[size > 1 and math.random(math.min(size, #scored)) or 1]
    if best then
        return best[2], best[3]
    end
end

local function by_digest(digest, list, tried)
    for i = 1, #list do
        local endpoint, name = list[i], name_of(list[i])
        endpoint.digest = endpoint.digest or balancer.digest(name)
        if not tried[name] and endpoint.digest == digest then
            return endpoint, name
        end
    end
end

-- The next one that was not tried for this request and has not failed lately; else the next that was not tried; else the next.
local function in_turns(backend, list, tried)
    local count, now = #list, ngx.now()
    local start = turns[backend] or math.random(count)
    local second
    for i = 1, count do
        local index = (start + i - 1) % count + 1
        local name = name_of(list[index])
        if not tried[name] then
            if not failed[name] or failed[name] < now then
                turns[backend] = index
                return list[index], name
            end
            second = second or index
        end
    end
    second = second or start % count + 1
    turns[backend] = second
    return list[second], name_of(list[second])
end

local function choose(backend, list, tried, request)
    local endpoint, name
    if request and request.hash then
        local settings = request.settings or {}
        local size = settings["upstream-hash-by-subset"] and (settings["upstream-hash-by-subset-size"] or 3) or 1
        endpoint, name = by_hash(request.hash, size, list, tried)
    elseif request and request.settings and request.settings.affinity then
        local digest, of = bound(request.settings)
        if digest and of == balancer.digest(backend) then
            endpoint, name = by_digest(digest, list, tried)
            request.bound = endpoint ~= nil or request.bound
        end
    end
    if not endpoint then
        endpoint, name = in_turns(backend, list, tried)
    end
    return endpoint, name
end

local function begin_tries(ctx, more)
    ctx.tried, ctx.began, ctx.tries_left = {}, ngx.now(), more + 1
    ngx_balancer.set_more_tries(more)
end

local function note_try(ctx, source, endpoint, name, retry_until)
    ctx.tried[name], ctx.last, ctx.tries_left = true, name, ctx.tries_left - 1
    attempts.begin(endpoint, source, balancer.rank, ctx.tries_left > 0 and retry_until or 0)
end

local function set_timeouts()
    local var = ngx.var
    local connect, send, read = string.match(var.ingress_timeouts, "^(%d+),(%d+),(%d+)$")
    if connect then
        local left = tonumber(var.ingress_deadline)
        left = left and math.max(left - ngx.now(), 0.001) or math.huge -- of all tries together
        ngx_balancer.set_timeouts(math.min(connect / 1000, left), math.min(send / 1000, left), math.min(read / 1000, left))
    end
end

function balancer.balance()
    local var, ctx = ngx.var, ngx.ctx
    local backend = var.ingress_backend
    local source = var.ingress_secured ~= "" and var.ingress_secured or backend
    local list = endpoints(source)
    if not list or #list == 0 then
        return ngx.exit(ngx.ERROR)
    end
    local request = requests.get()
    local policy = request and request.settings and request.settings.retries or retries.DEFAULT
    if not ctx.tried then
        begin_tries(ctx, retries.count(policy, #list) - 1)
        retries.apply(policy, set_timeouts)
    else
        -- Where an answer counts as a failure, too, it is one path's: the pod may serve all others.
        if ngx_balancer.get_last_failure() == "failed" and ctx.last and not policy.on_status then
            failed[ctx.last] = ngx.now() + FAILED_SECONDS
        end
        set_timeouts()
    end
    local endpoint, name = choose(backend, list, ctx.tried, request)
    note_try(ctx, source, endpoint, name, policy.on_error and ctx.began + (policy.seconds or math.huge) or 0)
    if request then
        request.endpoint, request.backend = name, backend
    end
    local ok, err = ngx_balancer.set_current_peer(endpoint[1], endpoint[2])
    if not ok then
        ngx.log(ngx.ERR, "cannot use endpoint ", name, " of ", backend, ": ", err)
        return ngx.exit(ngx.ERROR)
    end
end

local function balance_subrequest(backend, more)
    local ctx, list = ngx.ctx, endpoints(backend)
    if not list or #list == 0 then
        return ngx.exit(ngx.ERROR)
    end
    if not ctx.tried then
        begin_tries(ctx, math.min(more, #list - 1))
    end
    local endpoint, name = in_turns(backend, list, ctx.tried)
    note_try(ctx, backend, endpoint, name, math.huge)
    local ok, err = ngx_balancer.set_current_peer(endpoint[1], endpoint[2])
    if not ok then
        ngx.log(ngx.ERR, "cannot ask ", backend, ": ", err)
        return ngx.exit(ngx.ERROR)
    end
end

-- nginx takes this subrequest for a GET, whatever auth-method says, and would repeat it.
function balancer.balance_auth()
    local method = ngx.var.ingress_auth_method
    return balance_subrequest(ngx.var.ingress_auth_backend, (method == "GET" or method == "HEAD") and MORE_TRIES or 0)
end

-- A mirror gets one try. Its answer is not used, but the client's next request waits for it.
function balancer.balance_mirror()
    balance_subrequest(ngx.var.ingress_mirror, 0)
    attempts.allow_giving_up()
end

return balancer
