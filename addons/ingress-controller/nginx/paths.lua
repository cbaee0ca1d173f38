-- The paths, URLs and headers that annotations and filters make of a request.
local answer = require "answer"
local request_path = require "request_path"
local requests = require "requests"
local paths = {}
local gsub, find, sub = string.gsub, string.find, string.sub

-- The backend is asked for this path instead of the client's; query nil: the client's. The request is refused if the parts of the path
-- join to a dot segment, as "/static/" and ".." do.
function paths.ask_for(path, query)
    path = gsub(path, "^[/%z]*", "/")
    if request_path.has_dot_segment(path) then
        return answer.say(400, "400 Bad Request")
    end
    query = query or ngx.var.args
    ngx.var.ingress_uri = request_path.escape(path) .. (query and query ~= "" and "?" .. query or "")
end

-- The variables that annotations may name: nginx' own, and those that ingress-nginx has beside them.
local variables = {}
for name in string.gmatch("host http_host scheme args is_args query_string remote_addr binary_remote_addr " ..
                          "remote_port remote_user request_method request_length server_name server_protocol content_type content_length " ..
                          "request_id msec time_iso8601 ssl_protocol ssl_cipher ssl_server_name proxy_add_x_forwarded_for", "%S+") do
    variables[name] = true
end
local others = {request_uri = "ingress_request_uri", uri = "uri", document_uri = "uri",
                req_id = "ingress_request_id", pass_access_scheme = "ingress_proto", best_http_host = "http_host",
                server_port = "ingress_client_port", pass_port = "ingress_client_port", pass_server_port = "ingress_client_port"}

-- Those that tell of the Ingress and of where the request goes.
local function of_ingress(name)
    local request = requests.get()
    local location = request and request.location
    if not location then
        return
    end
    local backend = ngx.var.ingress_backend ~= "" and ngx.var.ingress_backend or location.backend or
        string.match(location.settings.ingress, "^[^/]*") .. "//"
    local ns, service, port = string.match(backend, "^([^/]*)/([^/]*)/(.*)$")
    if name == "namespace" then
        return ns
    elseif name == "service_name" then
        return service
    elseif name == "service_port" then
        return port
    elseif name == "ingress_name" then
        return string.match(location.settings.ingress, "/(.*)$")
    elseif name == "location_path" then
        return location.path
    elseif name == "proxy_upstream_name" then
        return ns .. "-" .. service .. "-" .. port
    end
end

local function variable(name)
    if name == "escaped_request_uri" then
        return ngx.escape_uri(ngx.var.ingress_request_uri)
    elseif variables[name] or find(name, "^http_") or find(name, "^arg_") or find(name, "^cookie_") or find(name, "^ssl_client_") then
        return ngx.var[name] or ""
    end
    return others[name] and ngx.var[others[name]] or of_ingress(name) or ""
end

local function hexadecimal(character)
    return string.format("%%%02X", string.byte(character))
end

-- Replaces $name, ${name} and $1 to $9 in one pass, so that nothing a client wrote is read as a variable. As in nginx, "$1st" is a capture
-- and two letters. of_capture and of_variable turn the values into what stands in the result.
local function substitute(text, captures, of_capture, of_variable)
    return (gsub(text, "%$({?)([%w_]+)(}?)", function(open, name, close)
        local rest = open == "" and close or ""
        if find(name, "^%d") then
            local value = captures and captures[tonumber(sub(name, 1, 1))]
            return (value and of_capture(value) or "") .. sub(name, 2) .. rest
        end
        local named = captures and captures[name]
        return (named and of_capture(named) or of_variable(variable(name), name)) .. rest
    end))
end

local function one_word(text)
    return (gsub(text, "[%c%s\127-\255]", hexadecimal))
end

-- $uri is decoded, so in a URL or a header it would be decoded twice.
local function escape_variable(text, name)
    return others[name] == "uri" and request_path.escape(text) or one_word(text)
end

local function unchanged(text)
    return text
end

local function query_value(text)
    return ngx.escape_uri((gsub(text, "%z", "/")), 2)
end

-- A text that may have blanks, such as a header: only what variables stand for is one word. captures: for $1 to $9.
function paths.fill(text, captures)
    return find(text, "$", 1, true) and substitute(text, captures, one_word, escape_variable) or text
end

-- The same with the captures of the request's path, which are escaped as a path is.
function paths.fill_from_path(text, captures)
    return find(text, "$", 1, true) and substitute(text, captures, request_path.escape, escape_variable) or text
end

-- Whatever a client has written, the result is one word of one line. captures: of the request's path.
function paths.expand(text, captures)
    return find(text, "$", 1, true) and one_word(paths.fill_from_path(text, captures)) or text
end

-- The scheme, the authority and the rest of a URL that nginx is to connect to. It must have a host: nginx would take "unix:" for the
-- start of a socket's path, and the controller's own sockets trust whoever reaches them.
function paths.split_url(text)
    local scheme, authority, rest = string.match(paths.expand(text), "^(https?)://([^/?]+)(.*)$")
    if not scheme or string.lower(sub(authority, 1, 5)) == "unix:" then
        ngx.log(ngx.ERR, "the URL ", text, " has no host for this request")
        return ngx.exit(ngx.HTTP_INTERNAL_SERVER_ERROR)
    end
    return scheme, authority, rest
end

-- Where a redirect leads. A capture never turns a path into another host's URL ("//host").
function paths.url(target, captures)
    local path, query = string.match(target, "^([^?]*)(.*)$")
    return gsub(paths.expand(path, captures), "^/[/\\]+", "/") .. substitute(query, captures, query_value, escape_variable)
end

-- Splits a rewrite's target into its path and the query to send: the target's own, then the client's unless the target ends with "?".
local function split_target(target, captures)
    local path, query = string.match(target, "^([^?]*)%??(.-)%??$")
    local own = sub(target, -1) ~= "?" and ngx.var.args or ""
    query = substitute(query, captures, query_value, escape_variable)
    return path, query .. (query ~= "" and own ~= "" and "&" or "") .. own
end

-- rewrite-target with a path.
function paths.rewrite(target, captures)
    local path, query = split_target(target, captures)
    paths.ask_for(substitute(path, captures, unchanged, unchanged), query)
end

-- rewrite-target with a URL: where the client is sent.
function paths.rewritten_url(target, captures)
    local url, query = split_target(target, captures)
    url = paths.expand(url, captures)
    if query == "" or find(url, "?", 1, true) then -- $request_uri has brought the client's query already
        return url
    end
    return url .. "?" .. query
end

return paths
