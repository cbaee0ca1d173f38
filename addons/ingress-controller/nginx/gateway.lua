-- HTTPRoutes and GRPCRoutes. The controller has checked everything and sorted each host's matches by precedence; here the first
-- one that matches is found, and its rule's filters are applied.
local state = require "state"
local paths = require "paths"
local request_path = require "request_path"
local access = require "access"
local answer = require "answer"
local balancer = require "balancer"
local requests = require "requests"
local clients = require "clients"
local gateway = {}
local find, sub, byte = string.find, string.sub, string.byte
local SLASH = byte("/")
local NO_TIMEOUT_MS = 86400000
local CONNECT_MS = 5000
local TLS_OFFSET = 1000 -- RELAY_TLS_OFFSET
local DEFAULT_PORTS = {http = 80, https = 443}
-- The request headers that proxy.conf and grpc.conf take from variables. An empty one is not sent.
local HEADER_VARIABLES = {authorization = "ingress_authorization", ["x-request-id"] = "ingress_request_id",
                          ["x-forwarded-for"] = "ingress_forwarded_for", ["x-forwarded-host"] = "ingress_client_host",
                          ["x-forwarded-port"] = "ingress_client_port", ["x-forwarded-proto"] = "ingress_proto"}

-- `shared` is for the address of all Gateways together, `ports` for those that are one Gateway's alone.
local function build(document)
    for _, rule in pairs(document.clients or {}) do
        rule.accepts_invalid, rule.passes_certificate = rule.optional, rule.optional -- the backend decides
    end
    return {rules = document.rules or {}, shared = document.shared or {}, ports = document.ports or {}, secured = document.secured or {},
            clients = document.clients or {}}
end

-- A backend with a BackendTLSPolicy is named SCHEME://BACKEND, after the Secret with the Gateway's certificate if there is one. Its
-- endpoints are sockets of the relay, which adds TLS.
function gateway.secured_endpoints(name)
    return state.get("gateway", build).secured[name]
end

local function apply_tls_policy(backend, identity, h2c)
    local name = (h2c and "grpcs://" or "https://") .. backend
    return gateway.secured_endpoints(name) and (identity and identity .. " " or "") .. name or backend
end

-- The members of a table for a host: its own, then wildcards from the longest on, then that of all hosts.
local function each_host(list, host)
    local position = 0
    return function()
        while position do
            local value
            if position == 0 then
                value, position = list[host], 1
            else
                local dot = find(host, ".", position, true)
                if dot then
                    value, position = list["*" .. sub(host, dot)], dot + 1
                else
                    value, position = list[""], nil
                end
            end
            if value then
                return value
            end
        end
    end
end

-- /foo matches /foo, /foo/ and /foo/bar, but not /foobar.
local function matches_path(match, uri)
    if match.type == "regex" then
        return access.match_rule(uri, match.path, "jos") ~= nil
    end
    match.text = match.text or request_path.decode(match.path)
    local path, length = match.text, #match.text
    if match.type == "exact" then
        return uri == path
    end
    return length == 1 or (sub(uri, 1, length) == path and (#uri == length or byte(uri, length + 1) == SLASH))
end

-- Each of {name, value, is it an expression}; lookup(name) is what the request has.
local function matches_pairs(wanted, lookup)
    for i = 1, #wanted do
        local pair = wanted[i]
        local value = lookup(pair[1])
        if not value or (pair[3] and not access.match_rule(value, pair[2], "jo")) or (not pair[3] and value ~= pair[2]) then
            return false
        end
    end
    return true
end

local function request_of(uri)
    local headers, query
    local request = {uri = uri, method = ngx.req.get_method()}
    function request.header(name)
        headers = headers or ngx.req.get_headers(0)
        local value = rawget(headers, string.lower(name)) -- the table's own lookup takes "_" for "-"
        return type(value) == "table" and table.concat(value, ",") or value
    end
    function request.parameter(name)
        query = query or ngx.req.get_uri_args(0)
        local value = query[name]
        if type(value) == "table" then
            value = value[1]
        end
        return value == true and "" or value
    end
    return request
end

local function find_match(list, request)
    for i = 1, #list do
        local match = list[i]
        if (not match.method or match.method == request.method) and matches_path(match, request.uri) and
            matches_pairs(match.headers, request.header) and matches_pairs(match.query, request.parameter) then
            return match
        end
    end
end

-- The path after a redirect or a rewrite; nil: it stays.
local function replaced(target, match, path)
    if target.full then
        return target.full
    elseif target.prefix then
        local rest = request_path.part(path, match.text == "/" and 1 or #match.text + 1, -1)
        if rest == "" then
            return target.prefix ~= "" and target.prefix or "/"
        end
        return (string.gsub(target.prefix, "/$", "")) .. rest
    end
end

-- own_port: where the client came to.
local function redirect(target, match, path, own_port)
    local var = ngx.var
    local scheme = target.scheme or var.scheme
    local new_path = replaced(target, match, path)
    local port = target.port or (not target.scheme and own_port)
    local location = scheme .. "://" .. (target.host or var.host)
    if port and port ~= DEFAULT_PORTS[scheme] then
        location = location .. ":" .. string.format("%d", port)
    end
    if new_path then
        location = location .. request_path.escape(new_path) .. (var.args and "?" .. var.args or "")
    else
        location = location .. var.ingress_request_uri
    end
    ngx.header["Location"] = location
    return answer.say(target.status, "")
end

local function set_header(name, value)
    local variable = string.lower(name) == "host" and "ingress_host" or HEADER_VARIABLES[string.lower(name)]
    if variable then
        ngx.var[variable] = value
    else
        ngx.req.set_header(name, value)
    end
end

local function add_header(name, value)
    local variable = HEADER_VARIABLES[string.lower(name)]
    if variable then
        local old = ngx.var[variable]
        ngx.var[variable] = old ~= "" and old .. "," .. value or value
        return
    end
    local values = rawget(ngx.req.get_headers(0), string.lower(name))
    if type(values) ~= "table" then
        values = {values}
    end
    values[#values + 1] = value
    ngx.req.set_header(name, values)
end

local function modify_request(modifier)
    for _, pair in ipairs(modifier.set) do
        set_header(pair[1], pair[2])
    end
    for _, pair in ipairs(modifier.add) do
        add_header(pair[1], pair[2])
    end
    for _, name in ipairs(modifier.remove) do
        local variable = HEADER_VARIABLES[string.lower(name)]
        if variable then
            ngx.var[variable] = ""
        end
        ngx.req.clear_header(name)
    end
end

-- By chance, in proportion to the weights: {backend, weight, filters}.
local function choose(rule)
    local left = math.random() * rule.total
    for _, backend in ipairs(rule.backends) do
        left = left - backend[2]
        if left < 0 then
            return backend
        end
    end
    return {""}
end

local function rewrite(target, match, path)
    local new_path = replaced(target, match, path)
    if target.host then
        set_header("Host", target.host)
    end
    if new_path then
        paths.ask_for(new_path)
    end
end

-- What answer.headers() is to do, whoever answers.
local function for_answer()
    return requests.get() or requests.new()
end

local function modify_answer(modifier)
    if modifier then
        local request = for_answer()
        request.modifiers = request.modifiers or {}
        table.insert(request.modifiers, modifier)
    end
end

-- Returns true when the question is answered whose request a browser will send only then.
local function answer_cors(cors)
    local var = ngx.var
    for_answer().cors = cors
    if ngx.req.get_method() == "OPTIONS" and var.http_origin and var.http_access_control_request_method then
        ngx.status = ngx.HTTP_NO_CONTENT
        ngx.exit(ngx.HTTP_NO_CONTENT) -- answer.headers() adds the rest
        return true
    end
end

local function set_timeouts(timeouts)
    local var = ngx.var
    local request, each = timeouts.request, timeouts.backend
    local limit = each or request or NO_TIMEOUT_MS
    var.ingress_timeouts = string.format("%d,%d,%d", math.min(CONNECT_MS, limit), limit, limit)
    if request then
        var.ingress_deadline = ngx.now() + request / 1000
    end
end

-- Those whose turn it is, in the places that site.conf has for them. Returns how many.
local function mirror(mirrors, identity, count)
    for _, other in ipairs(mirrors or {}) do
        local backend = apply_tls_policy(other.backend, identity)
        if balancer.has_endpoints(backend) and math.random() < other.share and count < 4 then
            count = count + 1
            ngx.var["ingress_mirror" .. count] = backend
        end
    end
    return count
end

local function serve(rule, match, path, own_port)
    local var = ngx.var
    if rule.broken then
        return answer.say(500, "500 Internal Server Error")
    end
    modify_answer(rule.response)
    if rule.cors and answer_cors(rule.cors) then
        return
    elseif rule.redirect then
        return redirect(rule.redirect, match, path, own_port)
    end
    local chosen = choose(rule)
    local backend, filters = chosen[1], chosen[3] or {}
    if backend == "" and rule.grpc then
        return answer.say(503, "503 Service Temporarily Unavailable") -- UNAVAILABLE to a gRPC client
    elseif backend == "" or filters.broken then
        return answer.say(500, "500 Internal Server Error")
    end
    modify_answer(filters.response)
    if filters.cors and answer_cors(filters.cors) then
        return
    elseif filters.redirect then
        return redirect(filters.redirect, match, path, own_port)
    end
    local h2c = rule.grpc or rule.h2c and rule.h2c[backend]
    backend = apply_tls_policy(backend, match.identity, h2c)
    var.ingress_backend = backend
    if not balancer.has_endpoints(backend) then
        return answer.say(503, "503 Service Temporarily Unavailable")
    end
    var.ingress_server = balancer.server_of(backend)
    var.ingress_uri = var.ingress_request_uri
    set_timeouts(rule.timeouts)
    for _, list in ipairs({rule, filters}) do
        if list.request then
            modify_request(list.request)
        end
        if list.rewrite then
            rewrite(list.rewrite, match, path)
        end
    end
    local mirrored = mirror(filters.mirrors, match.identity, mirror(rule.mirrors, match.identity, 0)) > 0
    if h2c then
        var.ingress_scheme = "grpc"
        var.ingress_server = var.ingress_server == "backend" and "grpc" or var.ingress_server
        return ngx.exec(mirrored and "@gateway_h2c_mirrored" or "@gateway_h2c")
    end
    return ngx.exec(mirrored and "@gateway_mirrored" or "@gateway")
end

-- Answers a client that lacks the certificate which a match or a port requires, and does not return then.
local function check_client(document, place)
    local rule = document.clients[place.clients]
    if rule then
        local status, text = clients.refusal(rule)
        if status then
            return answer.say(status, text)
        end
    end
    if rule or place.unverified then
        clients.describe(rule)
    end
end

-- The rule of the first route for this host that has one.
local function client_rule(document, listeners, host)
    for list in each_host(each_host(listeners or {}, host)() or {}, host) do
        for _, match in ipairs(list) do
            if match.clients then
                return document.clients[match.clients]
            end
        end
    end
end

-- For a handshake at one of nginx's ports behind the relay.
function gateway.own_client_rule(nginx_port, host)
    local document = state.get("gateway", build)
    local own = next(document.clients) and document.ports[tostring(nginx_port - TLS_OFFSET)]
    return own and (document.clients[own.clients] or client_rule(document, own.listeners, host))
end

-- The namespace whose routes serve this host with HTTPS at the shared address, or nil.
function gateway.shared_owner(host)
    local scheme = state.get("gateway", build).shared.https
    return scheme and each_host(scheme.owners or {}, host)()
end

-- For a handshake at the shared address. The second result: does a route name exactly this host?
function gateway.shared_client_rule(host)
    local document = state.get("gateway", build)
    local scheme, owner = document.shared.https, next(document.clients) and gateway.shared_owner(host)
    return owner and client_rule(document, scheme.spaces[owner], host), owner and scheme.exact and scheme.exact[host]
end

-- A request is one listener's, that of the most specific host. Returns the match, or nil.
local function find_in_listeners(document, listeners, host, uri)
    local listener = each_host(listeners or {}, host)()
    if not listener then
        return
    end
    local request = request_of(uri)
    for list in each_host(listener, host) do
        local match = find_match(list, request)
        if match then
            local rule = document.rules[match.rule]
            match.guard = (rule.broken or rule.total == 0) and rule or document.clients[match.clients] -- see request_path.confine()
            match.document = document
            return match
        end
    end
end

-- own_port: where the client came to, if that is not the shared address.
function gateway.serve(match, path, own_port)
    check_client(match.document, match)
    return serve(match.document.rules[match.rule], match, path, own_port or DEFAULT_PORTS[ngx.var.scheme])
end

-- Is this host somebody's by its whole name?
function gateway.knows(host)
    local scheme = state.get("gateway", build).shared[ngx.var.scheme]
    return scheme and scheme.exact and scheme.exact[host]
end

-- The match for a request to the address of all Gateways, or nil. A host there is that of one namespace: the one that had it first.
function gateway.find(host, uri)
    local document = state.get("gateway", build)
    local scheme = document.shared[ngx.var.scheme]
    local owner = scheme and each_host(scheme.owners or {}, host)()
    return owner and find_in_listeners(document, scheme.spaces[owner], host, uri)
end

-- Browsers use one HTTP/2 connection for all hosts of its certificate: one that was made for another listener must be made anew.
local function is_misdirected(own)
    local name = own.https and ngx.var.ssl_server_name
    local listener = name and each_host(own.listeners, ngx.var.host)()
    return listener and listener ~= each_host(own.listeners, string.lower(name))()
end

-- Serves a request that has come by a port of one Gateway alone; false: this is none.
function gateway.route_own(port, path)
    local document = state.get("gateway", build)
    local own = document.ports[port]
    if own then
        ngx.var.ingress_client_port = own.port
        if is_misdirected(own) then
            answer.say(421, "421 Misdirected Request")
        end
        check_client(document, own)
        local function find_rule(uri)
            return find_in_listeners(document, own.listeners, ngx.var.host, uri)
        end
        local match = find_rule(path.text)
        if not match then
            answer.say(404, "404 Not Found")
        elseif not request_path.confine(path, match, find_rule) then
            answer.say(400, "400 Bad Request")
        else
            gateway.serve(match, path, own.port)
        end
    end
    return own ~= nil
end

return gateway
