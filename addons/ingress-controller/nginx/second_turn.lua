-- Some of nginx's behaviour cannot be chosen by data, but it can by the headers of a backend's response. A request that needs this takes
-- a second turn through nginx. The first turn (@turn_*) limits the body's size and passes it on at once, to a server on errors.sock. That
-- one talks to the backend, and adds headers for the first:
--   X-Accel-Redirect    to replace the response by an error page (error_pages.lua)
--   X-Accel-Buffering   for limit-rate, which nginx applies only to a buffered response
local cjson = require "cjson.safe"
local balancer = require "balancer"
local requests = require "requests"
local second_turn = {}

local VARIABLES = {"ingress_backend", "ingress_server", "ingress_scheme", "ingress_timeouts", "ingress_ssl_name", "ingress_secured",
                   "ingress_pair", "ingress_connection"}

-- In the first turn: writes down what the second must know.
function second_turn.prepare(request)
    local var = ngx.var
    local turn = {ingress = request.settings.ingress, hash = request.hash or nil, path = request.path, https = var.scheme == "https",
                  has_pages = request.pages ~= nil}
    for _, name in ipairs(VARIABLES) do
        turn[name] = var[name]
    end
    request.has_second_turn = true
    var.ingress_turn = cjson.encode(turn)
end

-- The second turn. Its request target is the $ingress_uri of the first.
function second_turn.route()
    local var = ngx.var
    local turn = cjson.decode(var.http_x_ingress_turn or "")
    local settings = turn and require("router").settings_of(turn.ingress)
    if not settings or not balancer.has_endpoints(turn.ingress_backend) then
        return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE) -- they have just gone
    end
    local request = requests.new()
    request.settings, request.hash, request.path, request.https = settings, turn.hash, turn.path, turn.https
    request.errors = turn.has_pages and settings.errors
    for _, name in ipairs(VARIABLES) do
        var[name] = turn[name]
    end
    var.ingress_uri = var.request_uri
    ngx.req.clear_header("X-Ingress-Turn")
    return ngx.exec(settings["proxy-request-buffering"] == false and "@stream" or "@buffer")
end

-- In the phase of the headers of the second turn.
function second_turn.headers()
    require("attempts").answered()
    require("readers").watch()
    local request = requests.get()
    if request.errors and request.errors[ngx.status] then
        return require("error_pages").mark()
    end
    if request.settings.is_paced then
        ngx.header["X-Accel-Buffering"] = "yes"
    end
    if request.settings.affinity and request.endpoint then
        balancer.bind(request)
    end
end

return second_turn
