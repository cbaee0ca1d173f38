-- What is added to answers on their way to the client: HSTS, CORS, cookies, what an HTTPRoute changes, and pages of errors.
local requests = require "requests"
local answer = {}

local DEFAULT_METHODS = "GET, PUT, POST, DELETE, PATCH, OPTIONS"
local DEFAULT_HEADERS = "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization"

-- --- CORS ---

-- "https://*.example.com" has any name of one label or more before the point.
local function matches_origin(origin, allowed)
    local start, rest = string.match(allowed, "^(.-)%*(.*)$")
    if not start then
        return origin == allowed
    end
    return #origin > #start + #rest and string.sub(origin, 1, #start) == start and string.sub(origin, -#rest) == rest and
        not string.find(string.sub(origin, #start + 1, -#rest - 1), "[/:@]")
end

-- The origin that may read the answer; nil: none.
local function allowed_origin(settings)
    local list = settings["cors-allow-origin"]
    if not list or (#list == 1 and list[1] == "*") then
        return "*"
    end
    local origin = ngx.var.http_origin
    for _, allowed in ipairs(origin and list or {}) do
        if allowed == "*" or matches_origin(string.lower(origin), string.lower(allowed)) then
            return origin
        end
    end
end

function answer.add_cors(settings)
    local origin = allowed_origin(settings)
    if not origin then
        return
    end
    local header = ngx.header
    header["Access-Control-Allow-Origin"] = origin
    if settings["cors-allow-credentials"] ~= false then
        header["Access-Control-Allow-Credentials"] = "true"
    end
    header["Access-Control-Allow-Methods"] = settings["cors-allow-methods"] or DEFAULT_METHODS
    header["Access-Control-Allow-Headers"] = settings["cors-allow-headers"] or DEFAULT_HEADERS
    header["Access-Control-Expose-Headers"] = settings["cors-expose-headers"]
    header["Access-Control-Max-Age"] = settings["cors-max-age"] or 1728000
    if origin ~= "*" then
        require("ngx.resp").add_header("Vary", "Origin")
    end
end

-- The same for an HTTPRoute (its filter CORS). Where anything is allowed, credentials want it named.
function answer.add_route_cors(cors)
    local var, header = ngx.var, ngx.header
    local origin, allowed = var.http_origin, nil
    for _, pattern in ipairs(origin and cors.origins or {}) do
        if pattern == "*" then
            allowed = cors.credentials and origin or "*"
        elseif matches_origin(string.lower(origin), string.lower(pattern)) then
            allowed = origin
        end
        if allowed then
            break
        end
    end
    if not allowed then
        return
    end
    header["Access-Control-Allow-Origin"] = allowed
    header["Access-Control-Allow-Credentials"] = cors.credentials and "true" or nil
    header["Access-Control-Expose-Headers"] = cors.exposed
    if allowed ~= "*" then
        require("ngx.resp").add_header("Vary", "Origin")
    end
    if ngx.req.get_method() == "OPTIONS" then
        header["Access-Control-Allow-Methods"] = cors["any-method"] and var.http_access_control_request_method or cors.methods
        header["Access-Control-Allow-Headers"] = cors["any-header"] and var.http_access_control_request_headers or cors.headers
        header["Access-Control-Max-Age"] = string.format("%d", cors.age)
    end
end

-- --- answers of our own ---

function answer.say(status, text)
    ngx.status = status
    ngx.header["Content-Type"] = "text/plain"
    ngx.say(text)
    return ngx.exit(ngx.HTTP_OK) -- the status is sent already
end

-- --- the phase of an answer's headers ---

local function modify(modifier)
    for _, pair in ipairs(modifier.set) do
        ngx.header[pair[1]] = pair[2]
    end
    for _, pair in ipairs(modifier.add) do
        require("ngx.resp").add_header(pair[1], pair[2])
    end
    for _, name in ipairs(modifier.remove) do
        ngx.header[name] = nil
    end
end

local function add_all(headers)
    for name, value in pairs(headers or {}) do
        ngx.header[name] = require("paths").fill(value)
    end
end

function answer.headers()
    require("attempts").answered()
    require("readers").watch()
    local request = requests.get()
    if not request then
        return
    end
    for _, modifier in ipairs(request.modifiers or {}) do
        modify(modifier)
    end
    if request.hsts then
        ngx.header["Strict-Transport-Security"] = request.hsts
    end
    if request.cors then
        answer.add_route_cors(request.cors)
    end
    local settings = request.settings
    if settings and ngx.var.upstream_status and (settings.redirect or settings.cookie_path or settings.cookie_domain) then
        require("replies").translate(settings, request.captures)
    end
    if settings and settings["enable-cors"] then
        answer.add_cors(settings)
    end
    if settings and settings.affinity and request.endpoint then
        require("balancer").bind(request)
    end
    for _, name in ipairs(request.hidden or {}) do
        ngx.header[name] = nil
    end
    add_all(request.headers)
    add_all(settings and settings.headers)
    if request.auth then
        require("auth").add_cookies(request)
    end
end

return answer
