-- Pages of errors by another Service (custom-http-errors, default-backend). nginx can't choose by data which of an application's answers
-- it replaces. So such a request takes a second turn (second_turn.lua), which marks an answer that is to be replaced; the first turn then
-- asks for the page instead.
local requests = require "requests"
local error_pages = {}

-- In the phase of the headers of the second turn.
function error_pages.mark()
    ngx.header["X-Ingress-Status"] = ngx.status
    ngx.header["X-Accel-Redirect"] = "@error_page"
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
    error_pages.prepare(tonumber(ngx.var.upstream_http_x_ingress_status), request, request.pages, ngx.var.ingress_backend)
end

return error_pages
