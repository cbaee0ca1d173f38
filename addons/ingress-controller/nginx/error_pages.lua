-- Pages of errors by another Service (custom-http-errors, default-backend). nginx can't choose by data which of an application's answers
-- it replaces. So such a request takes a second turn through nginx: a server on a socket of its own (errors.sock) passes it on, and marks an
-- answer that is to be replaced; the first turn (@errors) then asks for the page instead.
local cjson = require "cjson.safe"
local requests = require "requests"
local error_pages = {}

-- Before ngx.exec("@errors"): what the second turn must know.
function error_pages.watch(request, pages)
    local var = ngx.var
    request.pages = pages
    var.ingress_turn = cjson.encode({
        ingress = request.settings.ingress, backend = var.ingress_backend, server = var.ingress_server, scheme = var.ingress_scheme,
        timeouts = var.ingress_timeouts, hash = request.hash or nil, path = request.path, host = var.ingress_host,
        ssl_name = var.ingress_ssl_name, secured = var.ingress_secured, pair = var.ingress_pair, https = var.scheme == "https",
    })
end

-- The second turn. Its request target is the $ingress_uri of the first.
function error_pages.pass()
    local var = ngx.var
    local turn = cjson.decode(var.http_x_ingress_turn or "")
    local settings = turn and require("router").settings_of(turn.ingress)
    if not settings then
        return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE) -- its Ingress has just gone
    end
    local request = requests.new()
    request.settings, request.hash, request.path, request.second_turn = settings, turn.hash, turn.path, true
    var.ingress_backend, var.ingress_server, var.ingress_scheme = turn.backend, turn.server, turn.scheme
    var.ingress_timeouts, var.ingress_uri, var.ingress_ssl_name = turn.timeouts, var.request_uri, turn.ssl_name
    var.ingress_secured, var.ingress_pair = turn.secured, turn.pair
    ngx.req.clear_header("X-Ingress-Turn")
    return ngx.exec("@second_turn")
end

-- In the phase of the headers of the second turn.
function error_pages.mark()
    local request = requests.get()
    if request and request.settings.errors and request.settings.errors[ngx.status] then
        ngx.header["X-Ingress-Status"] = ngx.status
        ngx.header["X-Accel-Redirect"] = "@error_page"
    elseif request and request.settings.affinity and request.endpoint then
        require("balancer").bind(request)
    end
end

-- Prepares to ask `pages` for the page of a status, and returns the location that does. backend: "namespace/service/port" that failed, or nil.
function error_pages.prepare(status, request, pages, backend)
    local var, set = ngx.var, ngx.req.set_header
    local settings = request.settings or {}
    local ns, service, port = string.match(backend or "", "^([^/]*)/([^/]*)/(.*)$")
    set("X-Code", status)
    set("X-Format", var.http_accept)
    set("X-Original-URI", var.ingress_request_uri)
    set("X-Namespace", ns)
    set("X-Ingress-Name", settings.ingress and string.match(settings.ingress, "/(.*)$"))
    set("X-Service-Name", service)
    set("X-Service-Port", port)
    request.settings = nil -- the page is another application's: no cookies of this one
    var.ingress_backend, var.ingress_server, var.ingress_scheme = pages, require("balancer").server_of(pages), "http"
    var.ingress_timeouts, var.ingress_uri = "5000,60000,60000", "/"
    var.ingress_secured = ""
    return "@body_any"
end

-- The first turn after a marked answer.
function error_pages.replace()
    local request = requests.get()
    return ngx.exec(error_pages.prepare(tonumber(ngx.var.upstream_http_x_ingress_status), request, request.pages, ngx.var.ingress_backend))
end

return error_pages
