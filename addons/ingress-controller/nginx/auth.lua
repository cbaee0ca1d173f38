-- Another server says who may enter (auth-url): it is asked by a subrequest with the client's headers. 2xx lets the request in, 401 and
-- 403 are passed on, anything else is 500.
local requests = require "requests"
local paths = require "paths"
local balancer = require "balancer"
local auth = {}

-- Before ngx.exec("@auth"): where the question goes; `next` is the location that serves the request afterwards.
function auth.prepare(request, settings, next)
    local var = ngx.var
    local scheme, authority, path = paths.split_url(settings["auth-url"])
    request.auth, request.next = settings, next
    -- The question has the request's headers: these are added for it, and taken back afterwards.
    request.replaced = {}
    for name, value in pairs(settings["auth-headers"] or {}) do
        request.replaced[name] = ngx.req.get_headers(0)[name] or false
        ngx.req.set_header(name, paths.fill(value))
    end
    var.ingress_auth_scheme = scheme
    var.ingress_auth_uri = string.sub(path, 1, 1) == "/" and path or "/" .. path
    var.ingress_auth_host = string.gsub(authority, ":%d+$", "")
    var.ingress_auth_method = settings["auth-method"] or "GET"
    var.ingress_auth_redirect = paths.expand(settings["auth-request-redirect"] or "$request_uri")
    local backend = settings["auth-backend"]
    if backend and balancer.has_endpoints(backend) then
        var.ingress_auth_backend, var.ingress_auth_server = backend, "auth"
    else
        var.ingress_auth_server = authority
    end
end

-- In the phase of that server's answer: its headers are wanted later.
function auth.answered()
    local request = requests.get()
    if request then
        request.auth_headers = ngx.resp.get_headers(0)
    end
end

-- The client may enter. With "satisfy: any" its password may have been enough, and then that server was not asked.
function auth.passed()
    local request = requests.get()
    for name, value in pairs(request.replaced) do
        ngx.req.set_header(name, value or nil)
    end
    for _, name in ipairs(request.auth["auth-response-headers"] or {}) do
        ngx.req.set_header(name, request.auth_headers and request.auth_headers[name])
    end
    if request.auth.satisfy == "any" then
        ngx.var.ingress_realm = "off"
        ngx.header["WWW-Authenticate"] = nil
    end
    return ngx.exec(request.next)
end

-- The client must sign in first. nginx has set WWW-Authenticate.
function auth.sign_in()
    local request = requests.get()
    local settings = request.auth
    local target = settings["auth-signin"]
    if not target then
        ngx.status = ngx.HTTP_UNAUTHORIZED
        ngx.header["Content-Type"] = "text/plain"
        ngx.say("401 Authorization Required")
        return
    end
    target = paths.expand(target)
    local parameter = settings["auth-signin-redirect-param"] or "rd"
    local query = string.match(target, "%?(.*)$")
    if not query or not string.find("&" .. query, "&" .. parameter .. "=", 1, true) then
        local var = ngx.var
        target = target .. (query and "&" or "?") .. parameter .. "=" .. var.ingress_proto .. "://" .. var.ingress_client_host ..
            ngx.escape_uri(var.ingress_request_uri)
    end
    return ngx.redirect(target, 302)
end

-- Cookies of that server go to the client with the answer.
function auth.add_cookies(request)
    local cookies = request.auth_headers and request.auth_headers["Set-Cookie"]
    if cookies and (request.auth["auth-always-set-cookie"] or ngx.status < 400) then
        for _, cookie in ipairs(type(cookies) == "table" and cookies or {cookies}) do
            require("ngx.resp").add_header("Set-Cookie", cookie)
        end
    end
end

return auth
