-- The addresses of ExternalName Services, as endpoints for the balancer. nginx's own resolver would bypass the balancer, and with it the
-- Ingress's time-outs, retries and affinity. Names are looked up without search domains (RFC 1035; EDNS is RFC 6891).
local external_names = {}
local byte, char, sub = string.byte, string.char, string.sub

local VALID_SECONDS, RETRY_SECONDS, TIMEOUT_MS, QUERIES = 30, 2, 2000, 3
local A, AAAA, NAME_ERROR = 1, 28, 3
local HEADER_SIZE, RECORD_HEADER_SIZE = 12, 10
local QUERY_FLAGS_AND_COUNTS = "\1\0\0\1\0\0\0\0\0\1" -- recursion desired, one question, one additional record
local EDNS_RECORD = "\0\0\41\16\0\0\0\0\0\0\0" -- responses may have 4096 bytes
local known = require("resty.lrucache").new(4096) -- "host:port" -> {endpoints, expires}; each worker's own

local servers = {}
local resolv_conf = io.open("/etc/resolv.conf")
if resolv_conf then
    for address in string.gmatch("\n" .. resolv_conf:read("*a"), "\n%s*nameserver%s+([%x:.]+)") do
        servers[#servers + 1] = string.find(address, ":") and "[" .. address .. "]" or address
    end
    resolv_conf:close()
end
-- The cluster's own family comes first: pods may be unable to reach the other.
local TYPES = servers[1] and string.find(servers[1], ":") and {AAAA, A} or {A, AAAA}

local function number_at(message, position)
    local high, low = byte(message, position, position + 1)
    return low and high * 256 + low or 0
end

local function skip_name(message, position)
    local length = byte(message, position) or 0
    while length > 0 and length < 0xc0 do
        position = position + 1 + length
        length = byte(message, position) or 0
    end
    return position + (length == 0 and 1 or 2)
end

local function address_text(data)
    if #data == 4 then
        return table.concat({byte(data, 1, 4)}, ".")
    end
    return "[" .. sub(string.gsub(data, "..", function(pair) return string.format(":%x", number_at(pair, 1)) end), 2) .. "]"
end

-- The addresses among the answers, which begin at this position. The server has followed the CNAMEs among them.
local function read_addresses(message, position, record_type)
    local addresses = {}
    for _ = 1, number_at(message, 7) do
        position = skip_name(message, position)
        local start, length = position + RECORD_HEADER_SIZE, number_at(message, position + 8)
        local data = sub(message, start, start + length - 1)
        if number_at(message, position) == record_type and #data == (record_type == A and 4 or 16) then
            addresses[#addresses + 1] = address_text(data)
        end
        position = start + length
    end
    return addresses
end

local function exchange(server, query)
    local socket = ngx.socket.udp()
    socket:settimeout(TIMEOUT_MS)
    local response = socket:setpeername(server, 53) and socket:send(query) and socket:receive()
    socket:close()
    return response or ""
end

-- A list, which is empty if the name has no such addresses; nil if no server has said either.
local function ask(host, record_type)
    local name = string.gsub(host, "([^.]+)%.?", function(label) return char(#label) .. label end)
    local id, question = char(math.random(0, 255), math.random(0, 255)), name .. char(0, 0, record_type, 0, 1)
    for i = 0, servers[1] and QUERIES - 1 or -1 do
        local response = exchange(servers[i % #servers + 1], id .. QUERY_FLAGS_AND_COUNTS .. question .. EDNS_RECORD)
        local code, answers = number_at(response, 3) % 16, HEADER_SIZE + #question + 1
        if sub(response, 1, 2) == id and sub(response, HEADER_SIZE + 1, answers - 1) == question and (code == 0 or code == NAME_ERROR) then
            return read_addresses(response, answers, record_type)
        end
    end
end

local function look_up(host)
    if string.find(host, "^%d+%.%d+%.%d+%.%d+$") then
        return {host}
    end
    local addresses = ask(host, TYPES[1])
    return addresses and #addresses == 0 and ask(host, TYPES[2]) or addresses
end

-- What resolve() has last found for "host:port", as a list of {address, port}.
function external_names.endpoints(name)
    local entry = known:get(name)
    return entry and entry.endpoints or {}
end

-- Looks the name up, unless that was done lately. It may wait, so it cannot be called in the balancer. While DNS does not answer, the
-- earlier addresses stay in use.
function external_names.resolve(name)
    local entry = known:get(name)
    if entry and ngx.now() < entry.expires then
        return
    elseif entry then
        entry.expires = ngx.now() + VALID_SECONDS -- other requests need not wait too
    end
    local host, port = string.match(name, "^(.*):(%d+)$")
    local addresses, endpoints = look_up(host), {}
    for i, address in ipairs(addresses or {}) do
        endpoints[i] = {address, tonumber(port)}
    end
    if #endpoints == 0 then
        ngx.log(ngx.ERR, "cannot resolve ", host, addresses and ": it has no address" or ": DNS does not answer")
    end
    endpoints = addresses and endpoints or external_names.endpoints(name)
    known:set(name, {endpoints = endpoints, expires = ngx.now() + (#endpoints > 0 and VALID_SECONDS or RETRY_SECONDS)})
end

return external_names
