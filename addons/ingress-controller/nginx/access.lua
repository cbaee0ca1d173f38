-- Who may enter: address lists and limits. What is judged by nginx itself (passwords) or another server (auth.lua)
-- is prepared here.
local ffi = require "ffi"
local access = {}
local byte, sub = string.byte, string.sub
local band = require("bit").band

-- {"0a000000", 8} as the bytes that must be the same, and the byte after them under a mask.
local function compile(range)
    local address = string.gsub(range[1], "%x%x", function(hex) return string.char(tonumber(hex, 16)) end)
    local whole, rest = math.floor(range[2] / 8), range[2] % 8
    local mask = rest > 0 and 256 - 2 ^ (8 - rest) or 0
    return {size = #address, whole = whole, start = sub(address, 1, whole), mask = mask, last = mask > 0 and byte(address, whole + 1)}
end

function access.compile_ranges(ranges)
    local list = {}
    for i, range in ipairs(ranges or {}) do
        list[i] = compile(range)
    end
    return #list > 0 and list
end

local function within(address, list)
    for i = 1, #list do
        local range = list[i]
        if #address == range.size and sub(address, 1, range.whole) == range.start and
            (range.mask == 0 or band(byte(address, range.whole + 1), range.mask) == range.last) then
            return true
        end
    end
    return false
end

ffi.cdef("int inet_pton(int family, const char *text, void *bytes);")
local AF_INET, AF_INET6, parsed = 2, 10, ffi.new("char[16]")

-- The bytes of an address, which may have a port; nil if it is none.
local function parse_address(text)
    local v4 = string.match(text, "^(%d+%.[%d.]+):?%d*$") or string.match(text, "^::[fF][fF][fF][fF]:(%d+%.[%d.]+)$")
    local is_valid = ffi.C.inet_pton(v4 and AF_INET or AF_INET6, v4 or string.match(text, "^%[(.*)%]") or text, parsed) == 1
    return is_valid and ffi.string(parsed, v4 and 4 or 16) or nil
end

-- The client's address. For a connection through the relay, nginx takes it from the PROXY protocol and so cannot also take it from a load
-- balancer's header. That is done here, as with real_ip_recursive.
local function client_address(global)
    local address = ngx.var.binary_remote_addr
    if not global.trusted or ngx.var.ingress_gateway == "" then
        return address
    end
    local header, hops = ngx.req.get_headers(0)[global["forwarded-for-header"] or "X-Forwarded-For"], {}
    for hop in string.gmatch(type(header) == "table" and table.concat(header, ",") or header or "", "[^%s,]+") do
        hops[#hops + 1] = hop
    end
    for i = #hops, 1, -1 do
        local previous = within(address, global.trusted) and parse_address(hops[i])
        if not previous then
            break
        end
        address = previous
    end
    return address
end

-- False: this client's address is shut out.
function access.address_allowed(settings, global)
    local address = client_address(global)
    if settings.deny and within(address, settings.deny) then
        return false
    end
    return (not settings.allow or within(address, settings.allow)) and (not settings.allow_too or within(address, settings.allow_too))
end

-- ngx.re.match for an expression that chooses a rule. If it runs away, the request fails, because the next rule may allow more.
function access.match_rule(text, expression, options)
    local captures, err = ngx.re.match(text, expression, options)
    if err then
        ngx.log(ngx.ERR, "cannot match ", expression, ": ", err)
        return ngx.exit(ngx.HTTP_INTERNAL_SERVER_ERROR)
    end
    return captures
end

-- As nginx's map: a whole text in any case, or "~" or "~*" and an expression. One that runs away counts as a match.
local function matches_any(value, patterns)
    for _, pattern in ipairs(patterns) do
        local mark, expression = string.match(pattern, "^(~%*?)(.*)$")
        if mark then
            local found, _, err = ngx.re.find(value, expression, mark == "~*" and "ijo" or "jo")
            if found or err then
                return true
            end
        elseif string.lower(value) == string.lower(pattern) then
            return true
        end
    end
    return false
end

-- Does the ConfigMap refuse this request, whatever it is for?
function access.blocked(global)
    local var, agents, referers = ngx.var, global["block-user-agents"], global["block-referers"]
    return (global.blocked and within(client_address(global), global.blocked)) or
        (agents and matches_any(var.http_user_agent or "", agents)) or (referers and matches_any(var.http_referer or "", referers))
end

-- The annotation ssl-ciphers, for a connection whose handshake followed another host's or an older Ingress's. As in nginx, it does not
-- apply to TLS 1.3.
function access.cipher_allowed(settings)
    local suites, var = settings["ssl-ciphers"], ngx.var
    if not suites or var.scheme ~= "https" or var.ssl_protocol == "TLSv1.3" then
        return true
    end
    for _, suite in ipairs(suites) do
        if suite == var.ssl_cipher then
            return true
        end
    end
    return false
end

-- One more request of a client that may have `rate` a second and `burst` at once; false: too many. nginx' limit_req counts the same way.
local function within_rate(key, rate, burst)
    local dict, now = ngx.shared.ingress_limits, ngx.now()
    local excess, before = string.match(dict:get(key) or "", "^(%S+) (%S+)$")
    local next_excess = excess and math.max(excess - rate * (now - before), 0) + 1 or 0
    if next_excess > burst then
        return false
    end
    dict:set(key, next_excess .. " " .. now, burst / rate + 1)
    return true
end

-- False, with the status: too many requests or connections of this client.
function access.within_limits(settings, global, request)
    local rps, rpm, connections = settings["limit-rps"], settings["limit-rpm"], settings["limit-connections"]
    if not (rps or rpm or connections) then
        return true
    end
    local address = client_address(global)
    if settings.unlimited and within(address, settings.unlimited) then
        return true
    end
    local key = settings.ingress .. " " .. address
    local burst = settings["limit-burst-multiplier"] or 5
    if connections and connections > 0 then
        local dict = ngx.shared.ingress_limits
        local open = dict:incr("c " .. key, 1, 0)
        request.finish = function() dict:incr("c " .. key, -1) end
        if open and open > connections then
            return false, global["limit-conn-status-code"]
        end
    end
    if (rps and rps > 0 and not within_rate("s " .. key, rps, rps * burst)) or
        (rpm and rpm > 0 and not within_rate("m " .. key, rpm / 60, rpm * burst)) then
        return false, global["limit-req-status-code"]
    end
    return true
end

return access
