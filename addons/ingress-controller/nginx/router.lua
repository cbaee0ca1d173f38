-- What becomes of a request: which Ingress has it, whether the client may enter, and which backend is asked for what. The controller has
-- checked and sorted everything: the first location that matches is it.
local state = require "state"
local gateway = require "gateway"
local requests = require "requests"
local paths = require "paths"
local request_path = require "request_path"
local access = require "access"
local clients = require "clients"
local balancer = require "balancer"
local answer = require "answer"
local replies = require "replies"
local retries = require "retries"
local router = {}
local find, sub, byte = string.find, string.sub, string.byte
local SLASH = byte("/")
local DEFAULT_BODY_SIZE = 1048576
local PATH_OPTIONS = "ijos" -- "." also matches the line break of a %0A

-- --- the document ---

local function prepare_settings(settings)
    settings.allow = access.compile_ranges(settings["allowlist-source-range"] or settings["whitelist-source-range"])
    settings.allow_too = settings["allowlist-source-range"] and access.compile_ranges(settings["whitelist-source-range"])
    settings.client = clients.rule_of_ingress(settings)
    settings.deny = access.compile_ranges(settings["denylist-source-range"])
    settings.unlimited = access.compile_ranges(settings["limit-allowlist"] or settings["limit-whitelist"])
    settings.timeouts = string.format("%d,%d,%d", settings["proxy-connect-timeout"] or 5000, settings["proxy-send-timeout"] or 60000,
                                      settings["proxy-read-timeout"] or 60000)
    settings.retries = retries.policy(settings)
    settings.is_paced = (settings["limit-rate"] or 0) > 0
    settings.redirect = settings["proxy-redirect-to"] ~= "off" and
        replies.prepare({settings["proxy-redirect-from"], settings["proxy-redirect-to"]})
    settings.cookie_path = replies.prepare(settings["proxy-cookie-path"])
    settings.cookie_domain = replies.prepare(settings["proxy-cookie-domain"])
    if settings["proxy-redirect-from"] == "off" or settings["proxy-redirect-from"] == "default" then
        settings.redirect = nil
    end
    if settings["custom-http-errors"] and not settings["disable-proxy-intercept-errors"] then
        settings.errors = {}
        for _, code in ipairs(settings["custom-http-errors"]) do
            settings.errors[code] = true
        end
    end
end

-- "a, b": does a location's path begin with one of them?
local function listed(path, list)
    for item in string.gmatch(list or "", "[^,]+") do
        local prefix = string.match(item, "^%s*(.-)%s*$")
        if prefix ~= "" and sub(path, 1, #prefix) == prefix then
            return true
        end
    end
    return false
end

local function hsts_of(global)
    return global.hsts and "max-age=" .. string.format("%d", global["hsts-max-age"]) ..
        (global["hsts-include-subdomains"] and "; includeSubDomains" or "") .. (global["hsts-preload"] and "; preload" or "")
end

local function prepare_location(location, server, ingresses, global)
    location.settings = ingresses[location.of]
    location.app_root = server["app-root"]
    location.no_tls_redirect = listed(location.path, global["no-tls-redirect-locations"])
    location.no_auth = listed(location.path, global["no-auth-locations"])
    -- One token's path, as an ACME client adds it. The CA that asks for it has no client certificate.
    location.is_challenge = location.no_auth and find(location.path, "^/%.well%-known/acme%-challenge/[%w_-]+$") ~= nil
    location.text = request_path.decode(location.path)
    if location.closed or location.no_auth or location.type == "host" then -- see request_path.confine()
        location.guard = location
    elseif location.settings.protects or location.settings.closed or server.client then
        location.guard = location.settings
    end
    for _, canary in ipairs(location.canaries or {}) do
        canary.settings = ingresses[canary.of]
    end
end

-- The oldest Ingress with ssl-ciphers sets them for the host's handshakes.
local function ciphers_of(server, ingresses)
    local oldest = math.huge
    for _, location in ipairs(server.locations) do
        if location.settings["ssl-ciphers"] and not location.settings.rejected then
            oldest = math.min(oldest, location.of)
        end
    end
    return ingresses[oldest] and table.concat(ingresses[oldest]["ssl-ciphers"], ":")
end

local function build(document)
    local global, ingresses = document.global or {}, document.ingresses or {}
    local by_name = {}
    for _, settings in ipairs(ingresses) do
        prepare_settings(settings)
        by_name[settings.ingress] = settings
    end
    for host, server in pairs(document.servers or {}) do
        server.client = server.client and ingresses[server.client].client
        for _, location in ipairs(server.locations) do
            prepare_location(location, server, ingresses, global)
        end
        server.ciphers = ciphers_of(server, ingresses)
        local root = server.root
        if root then
            prepare_location(root, server, ingresses, global)
            root.redirects = host ~= "" and (root.redirect or root.settings["temporal-redirect"] or root.settings["permanent-redirect"])
        end
    end
    global.closed = global.closed or not document.global -- a new nginx gets the Gateways' routes before these rules
    global.trusted = (global["use-forwarded-headers"] or global["enable-real-ip"]) and not global["use-proxy-protocol"] and
        access.compile_ranges(global["proxy-real-ip-cidr"])
    global.blocked = access.compile_ranges(global["block-cidrs"])
    return {servers = document.servers or {}, patterns = document.patterns or {}, redirects = document.redirects or {},
            global = global, by_name = by_name, hsts = hsts_of(global)}
end

local function routes()
    return state.get("routes", build)
end

-- The settings of an Ingress, "namespace/name"; for requests that come back to nginx.
function router.settings_of(name)
    return routes().by_name[name]
end

-- --- which location ---

-- foo matches /foo, /foo/ and /foo/bar, but not /foobar.
local function matches_prefix(uri, path, length)
    if length == 1 then
        return true
    end
    if sub(uri, 1, length) ~= path then
        return false
    end
    return #uri == length or byte(uri, length + 1) == SLASH
end

-- Returns the location, and an expression's captures. A path that another Ingress has made an expression still matches as it is written.
local function match(server, uri)
    for _, location in ipairs(server.locations) do
        local kind, path = location.type, location.text
        local captures = location.expression and access.match_rule(uri, location.expression, PATH_OPTIONS)
        if captures then
            return location, captures
        elseif (kind == "exact" and uri == path) or (kind == "prefix" and matches_prefix(uri, path, #path)) then
            return location
        end
    end
end

-- The host's root location, if it redirects this request.
local function redirecting_root(server, uri)
    local root = server and server.root
    return root and (root.redirects or (root.app_root and uri == "/")) and root or nil
end

local function server_by_pattern(servers, patterns, host)
    local dot = find(host, ".", 1, true)
    local server = dot and servers["*" .. sub(host, dot)]
    for i = 1, server and 0 or #patterns do
        if ngx.re.find(host, patterns[i][1], "ijo") then
            return servers[patterns[i][2]]
        end
    end
    return server
end

-- Whose CAs a handshake for this name at the shared address uses. Of a host that Ingresses serve, clients are asked for a Gateway's
-- sake only if a route names that host.
function router.client_rule(host)
    local document = routes()
    local of_gateway, is_exact = gateway.shared_client_rule(host)
    local server = document.servers[host]
    if not server and is_exact and of_gateway then
        return of_gateway
    end
    server = server or server_by_pattern(document.servers, document.patterns, host)
    if server then
        return server.client or (is_exact and of_gateway)
    end
    return of_gateway or (document.servers[""] and document.servers[""].client)
end

-- The cipher list for a handshake with this name at the shared address; nil: that of the ConfigMap.
function router.ciphers_of(host)
    local document = routes()
    local server = document.servers[host] or server_by_pattern(document.servers, document.patterns, host) or document.servers[""]
    return server and server.ciphers
end

-- ssl-reject-handshake: is this a name that no Ingress and no route has?
function router.rejects_handshake(host)
    local document = routes()
    return document.global["ssl-reject-handshake"] and not document.redirects[host] and not gateway.shared_owner(host) and
        not (host ~= "" and (document.servers[host] or server_by_pattern(document.servers, document.patterns, host)))
end

-- The host's own rules, those of a wildcard for it, then those for all hosts. HTTPRoutes come after the rules of Ingresses for as
-- exact a host. Returns a location or a route's match (which has a `rule`) or nil, the server, and the captures.
local function find_location(document, host, uri)
    local servers = document.servers
    local server, location, captures = servers[host], nil, nil
    if not server then
        location = gateway.knows(host) and gateway.find(host, uri)
        server = not location and server_by_pattern(servers, document.patterns, host)
    end
    if server then
        location, captures = match(server, uri)
    end
    location = location or gateway.find(host, uri) or redirecting_root(server, uri)
    if not location and servers[""] then
        server = server or servers[""]
        location, captures = match(servers[""], uri)
        location = location or redirecting_root(servers[""], uri)
    end
    return location, server, captures
end

-- --- what is answered here ---

local function redirect_to_tls(server, location, settings)
    local var = ngx.var
    if var.ingress_proto ~= "http" or location.no_tls_redirect then
        return false
    end
    return settings["force-ssl-redirect"] or (server.client and not server.client.optional) or
        (settings["ssl-redirect"] ~= false and server.tls)
end

-- Where an annotation sends the client; nil: nowhere.
local function redirect_of(location, path, captures)
    local var, settings = ngx.var, location.settings
    if location.app_root and path.text == "/" then
        return var.ingress_proto .. "://" .. var.ingress_client_host .. location.app_root, 302
    elseif settings["temporal-redirect"] then
        return paths.url(settings["temporal-redirect"], captures), settings["temporal-redirect-code"] or 302
    elseif settings["permanent-redirect"] then
        return paths.url(settings["permanent-redirect"], captures), settings["permanent-redirect-code"] or 301
    elseif location.redirect then
        return paths.rewritten_url(location.redirect, captures), 302
    end
end

local function redirect(target, status)
    ngx.header["Location"] = target
    return answer.say(status, "")
end

-- Answers a client that lacks the certificate which the rule requires, and does not return then.
local function check_client(rule, location)
    local var = ngx.var
    if var.scheme ~= "https" then
        if not rule.optional and not location.is_challenge then
            return answer.say(403, "403 Forbidden") -- without TLS nobody shows a certificate
        end
        return clients.describe(nil)
    end
    if string.lower(var.ssl_server_name or "") ~= var.host then
        return answer.say(421, "421 Misdirected Request")
    end
    local status, text = clients.refusal(rule)
    if status == 400 and rule.error_page then
        return redirect(paths.expand(rule.error_page), 302)
    elseif status then
        return answer.say(status, text)
    end
    clients.describe(rule)
end

-- Is the client shut out? Then it is answered. `anyway`: its address is enough (satisfy: any).
local function shut_out(document, server, settings, request)
    local allowed, anyway = access.address_allowed(settings, document.global), false
    if settings.satisfy == "any" and (settings.users or settings["auth-url"]) and not request.location.no_auth then
        anyway = allowed and settings.allow and true
        allowed = true
    end
    if not allowed or not access.cipher_allowed(settings) then
        return answer.say(403, "403 Forbidden")
    end
    if server.client then
        check_client(server.client, request.location)
    end
    if settings.client and settings.client ~= server.client then -- it may be stricter than the host's oldest Ingress
        check_client(settings.client, request.location)
    end
    local within, status = access.within_limits(settings, document.global, request)
    if not within then
        return answer.say(status, status == 429 and "429 Too Many Requests" or "503 Service Temporarily Unavailable")
    end
    request.anyway = anyway
end

-- --- the way to the backend ---

local sizes = {{65536, "64k"}, {1048576, "1m"}, {8388608, "8m"}, {67108864, "64m"}, {536870912, "512m"}}

-- The end of the name of the locations that limit this request's body. A Content-Length has been checked already.
local function size_class(limit)
    local var = ngx.var
    local may_have_body = var.http_transfer_encoding or ngx.req.http_version() == 2
    for _, size in ipairs(sizes) do
        if limit > 0 and limit <= size[1] and may_have_body and not var.http_content_length then
            return size[2]
        end
    end
    return "any"
end

-- The location of site.conf that passes the request on.
local function location_for(request, limit)
    local settings, size = request.settings, size_class(limit)
    local protocol, streams = settings["backend-protocol"], settings["proxy-request-buffering"] == false
    if protocol == "GRPC" or protocol == "GRPCS" then
        return "@grpc"
    end
    local takes_two_turns = request.pages or settings.is_paced or (streams and size ~= "any" and ngx.var.request_method ~= "GET")
    if takes_two_turns then
        require("second_turn").prepare(request)
    end
    if settings["mirror-target"] then -- nginx reads the whole body for a mirror
        request.after_reading = takes_two_turns and "@turn_mirrored" or "@mirrored"
        return size == "any" and request.after_reading or "@read_" .. size
    elseif takes_two_turns then
        return "@turn_" .. size
    end
    return streams and size == "any" and "@stream" or "@body_" .. size
end

local schemes = {HTTPS = "https", GRPC = "grpc", GRPCS = "grpcs"}

-- Somebody else gets the request as well (mirror-target).
local function mirror(settings)
    local var = ngx.var
    local scheme, authority, path = paths.split_url(settings["mirror-target"])
    local backend = settings["mirror-backend"]
    var.ingress_mirror_scheme = scheme
    var.ingress_mirror_host = settings["mirror-host"] and paths.expand(settings["mirror-host"]) or string.gsub(authority, ":%d+$", "")
    var.ingress_mirror_uri = path == "" and var.ingress_request_uri or path
    if backend and balancer.has_endpoints(backend) then
        var.ingress_mirror, var.ingress_mirror_server = backend, "mirror"
    else
        var.ingress_mirror_server = authority
    end
end

-- What the application's server is told, and how the connection to it is made.
local function prepare_connection(settings, global, captures)
    local var = ngx.var
    for name, value in pairs(global["proxy-set-headers-data"] or {}) do
        ngx.req.set_header(name, paths.fill_from_path(value, captures))
    end
    if settings["x-forwarded-prefix"] then
        ngx.req.set_header("X-Forwarded-Prefix", paths.fill_from_path(settings["x-forwarded-prefix"], captures))
    end
    if settings["connection-proxy-header"] then
        var.ingress_connection = settings["connection-proxy-header"]
    end
    if settings["proxy-ssl-server-name"] == false then
        var.ingress_ssl_name = ""
    elseif settings["proxy-ssl-name"] then
        var.ingress_ssl_name = paths.expand(settings["proxy-ssl-name"])
    end
    if settings.pair and var.ingress_secured == "" then
        var.ingress_pair = settings.pair
        var.ingress_server = var.ingress_server == "backend" and "alone" or var.ingress_server
    end
    if settings.is_paced then
        var.limit_rate = settings["limit-rate"] * 1024
        var.ingress_rate_after = (settings["limit-rate-after"] or 0) * 1024
    end
    if settings["mirror-target"] then
        mirror(settings)
    end
end

-- The pages of errors come from here; nil: the application's own are shown.
local function page_server(settings, global)
    local backend = settings["default-backend"] or global["default-backend"]
    return backend and balancer.has_endpoints(backend) and backend
end

-- Goes on to the location `next`, by way of authentication.
local function enter(location, request, next)
    local var, settings = ngx.var, location.settings
    if settings.users and not location.no_auth then
        var.ingress_authorization = "" -- the application learns no password
    end
    if location.no_auth or request.anyway then
        for _, name in ipairs(settings["auth-url"] and settings["auth-response-headers"] or {}) do
            ngx.req.clear_header(name) -- the application takes them for the authentication server's
        end
        return ngx.exec(next)
    end
    if settings.users then
        local realm = settings["auth-realm"]
        var.ingress_realm = realm ~= "off" and realm or "Authentication Required" -- with "off", nginx would ask for no password
        var.ingress_users = settings.users
    end
    if settings["auth-url"] then
        require("auth").prepare(request, settings, next)
        return ngx.exec(settings.satisfy == "any" and settings.users and "@auth_or_password" or "@auth")
    end
    return ngx.exec(next)
end

local function serve(document, location, path, captures, request)
    local var, settings = ngx.var, location.settings
    local limit, length = settings["proxy-body-size"] or DEFAULT_BODY_SIZE, tonumber(var.http_content_length)
    if limit > 0 and length and length > limit then
        return answer.say(413, "413 Request Entity Too Large")
    end
    local backend, pages = require("canary").choose(location, settings), page_server(settings, document.global)
    if not balancer.has_endpoints(backend) then
        var.ingress_backend = backend
        if pages then
            request.without_endpoints = backend
            return enter(location, request, require("error_pages").prepare(503, request, pages, location.backend))
        end
        return answer.say(503, "503 Service Temporarily Unavailable")
    end
    var.ingress_backend = backend
    var.ingress_server = balancer.server_of(backend)
    var.ingress_scheme = settings["backend-protocol"] == "AUTO_HTTP" and var.scheme or schemes[settings["backend-protocol"]] or "http"
    if settings["relay-tls"] and var.ingress_scheme ~= "http" then
        var.ingress_secured = settings.ingress .. "://" .. backend
        var.ingress_scheme = var.ingress_scheme == "grpcs" and "grpc" or "http"
        if not balancer.has_endpoints(var.ingress_secured) then
            return answer.say(503, "503 Service Temporarily Unavailable")
        end
        var.ingress_server = "backend"
    end
    var.ingress_timeouts = settings.timeouts
    if settings["upstream-vhost"] then
        var.ingress_host = paths.expand(settings["upstream-vhost"], captures)
    elseif var.ingress_server ~= "backend" then
        var.ingress_ssl_name = string.gsub(balancer.external_name(backend), ":%d+$", "")
    end
    prepare_connection(settings, document.global, captures)
    request.hash = settings["upstream-hash-by"] and paths.expand(settings["upstream-hash-by"], captures)
    -- The affinity cookie's path: a browser must send it with this request's path again.
    request.path = location.type ~= "regex" and sub(path.text, 1, location.length) == location.path and location.path or "/"
    var.ingress_uri = var.ingress_request_uri
    if location.rewrite then
        paths.rewrite(location.rewrite, captures)
    end
    request.pages = settings.errors and pages or nil
    local next = location_for(request, limit)
    if next == "@grpc" and var.ingress_server == "backend" then
        var.ingress_server = "grpc"
    end
    return enter(location, request, next)
end

-- Is the Host header the host that the request is routed by, with at most a port? Backends and auth-url get that header, also inside URLs,
-- but nginx prefers the host of an absolute request target, and accepts characters such as "?" and "@".
local function has_one_host()
    local host, header = ngx.var.host, ngx.var.http_host
    if not find(host, "^[%w._-]+$") and not find(host, "^%[[%x:.]+%]$") then
        return false
    end
    return not header or header == host or string.match(string.lower(header), "^(.-)%.?:%d*$") == host or
        string.match(string.lower(header), "^(.-)%.?$") == host
end

function router.route()
    state.await_documents()
    local var, document = ngx.var, routes()
    local path = has_one_host() and request_path.read()
    if document.global.closed then
        return answer.say(503, "503 Service Temporarily Unavailable")
    elseif access.blocked(document.global) then
        return answer.say(403, "403 Forbidden")
    elseif not path then
        return answer.say(400, "400 Bad Request")
    elseif var.ingress_gateway ~= "" and gateway.route_own(var.ingress_gateway, path) then
        return
    end
    local function find_rule(uri)
        return find_location(document, var.host, uri)
    end
    local location, server, captures = find_rule(path.text)
    if location and not request_path.confine(path, location, find_rule) then
        return answer.say(400, "400 Bad Request")
    elseif location and location.rule then
        return gateway.serve(location, path)
    end
    if not location then
        local other = document.redirects[var.host]
        if other then
            return redirect(var.ingress_proto .. "://" .. other .. var.ingress_request_uri, tonumber(document.global["http-redirect-code"]))
        end
        local root = server and server ~= document.servers[""] and server.root
        if root and redirect_to_tls(server, root, root.settings) then
            return redirect("https://" .. var.host .. var.ingress_request_uri, tonumber(document.global["http-redirect-code"]))
        end
        local fallback = document.global["default-backend"]
        if fallback and balancer.has_endpoints(fallback) then
            return ngx.exec(require("error_pages").prepare(404, requests.new(), fallback))
        end
        return answer.say(404, "default backend - 404")
    end
    local settings, request = location.settings, requests.new()
    request.settings, request.location, request.captures = settings, location, captures
    request.headers = document.global["add-headers-data"]
    request.hidden = document.global["hide-headers"]
    if settings["enable-access-log"] == false then
        var.ingress_quiet = 1
    end
    request.hsts = var.scheme == "https" and server.tls and document.hsts
    if settings.rejected then
        return answer.say(404, "default backend - 404")
    elseif settings.closed or location.closed then
        return answer.say(503, "503 Service Temporarily Unavailable")
    end
    if redirect_to_tls(server, location, settings) then
        return redirect("https://" .. var.host .. var.ingress_request_uri, tonumber(document.global["http-redirect-code"]))
    end
    if shut_out(document, server, settings, request) then
        return
    end
    if settings["enable-cors"] and ngx.req.get_method() == "OPTIONS" then
        ngx.status = ngx.HTTP_NO_CONTENT
        return ngx.exit(ngx.HTTP_NO_CONTENT) -- answer.headers() adds the rest
    end
    captures = request_path.parts_of(path, captures, location.expression, PATH_OPTIONS)
    local target, status = redirect_of(location, path, captures)
    if target then
        return redirect(target, status)
    end
    return serve(document, location, path, captures, request)
end

return router
