-- The path of a request. The client's request target is read here, once, and everything else uses the result:
--   path.text      what rules are matched against: decoded, without dot segments, with slashes merged
--   path.spelling  the same path as it is passed on. It keeps the client's escapes and doubled slashes, which some applications need.
--   path.query     "?..." or ""
-- The variable $ingress_request_uri has the spelling and the query, and takes the place of $request_uri.
local request_path = {}
local gsub, find, sub = string.gsub, string.find, string.sub

-- Stands for a slash that the client wrote as %2F. nginx refuses paths that contain this byte.
local ESCAPED_SLASH = "\0"

local function replace(pattern, replacement)
    return function(text)
        return (gsub(text, pattern, replacement))
    end
end

local function character_of(code)
    return string.char(tonumber(code, 16))
end

local decode_except_slashes = replace("%%(%x%x)", function(code)
    return code:lower() == "2f" and ESCAPED_SLASH or character_of(code)
end)
local decode_names = replace("%%(%x%x)", function(code)
    return string.match(character_of(code), "^[%w_-]$")
end)
local decode_slashes = replace("%z", "/")
local merge_slashes = replace("//+", "/")
local replace_backslashes = replace("\\", "/")
local remove_parameters = replace(";[^/]*", "")

function request_path.decode(text)
    return decode_slashes(decode_except_slashes(text))
end

-- Escapes a decoded path, or a result of request_path.part().
function request_path.escape(text)
    return (gsub(gsub(ngx.escape_uri(text, 0), "%%00", "%%2F"), "\\", "%%5C"))
end

-- Could an application find a "." or ".." segment in this decoded path?
function request_path.has_dot_segment(text)
    return find(text .. "/", "[/\\%z]%.%.?[/\\%z;]") ~= nil
end

local function set_spelling(path, spelling)
    path.spelling = spelling
    ngx.var.ingress_request_uri = spelling .. path.query
end

-- In a URL, "//a/b" and "/\a/b" name the host a.
local function can_keep_spelling(spelling, text)
    local decoded = request_path.decode(spelling)
    return merge_slashes(decoded) == text and sub(decoded, 1, 2) ~= "//" and not find(spelling, "\\", 1, true)
end

-- Returns nil if the request is to be refused.
function request_path.read()
    local var = ngx.var
    local spelling, rest = string.match(var.request_uri, "^([^?#]*)(.*)$")
    local path = {text = var.uri, query = sub(rest, 1, 1) == "?" and rest or ""}
    if request_path.has_dot_segment(path.text) then -- "..;" or "..\", which nginx has left
        return nil
    end
    if spelling ~= path.text or find(spelling, "\\", 1, true) then
        spelling = can_keep_spelling(spelling, path.text) and decode_names(spelling) or request_path.escape(path.text)
    end
    set_spelling(path, spelling)
    return path
end

-- Applications differ in which of these steps they take before they look at a path.
local STEPS_AFTER_DECODING = {replace_backslashes, remove_parameters, merge_slashes}
local ALL_STEPS = {remove_parameters, decode_except_slashes, decode_slashes, unpack(STEPS_AFTER_DECODING)}

local function holds_for_all_readings(start, steps, condition)
    local readings, seen = {start}, {[start] = true}
    for _, step in ipairs(steps) do
        for i = 1, #readings do
            local reading = step(readings[i])
            if not seen[reading] then
                readings[#readings + 1], seen[reading] = reading, true
            end
        end
    end
    for _, reading in ipairs(readings) do
        if not condition(reading) then
            return false
        end
    end
    return true
end

-- Call it once `rule` has matched path.text. It makes sure that no application can take the path for one that has no rule, or whose rule
-- has other access rules. If the client's spelling allows that, it is replaced. Returns false if that does not help either.
-- find_rule(text) returns a rule or nil. A rule's `guard` identifies its access rules, and is nil or false if it has none.
function request_path.confine(path, rule, find_rule)
    if path.spelling == path.text and not find(path.text, ";", 1, true) then
        return true
    end
    local function is_allowed(reading)
        if sub(reading, -1) == "\n" then -- the "$" of a regular expression would overlook it
            return false
        end
        local other = reading == path.text and rule or find_rule(reading)
        return other and (not other.guard or other.guard == rule.guard)
    end
    if holds_for_all_readings(path.spelling, ALL_STEPS, is_allowed) then
        return true
    end
    set_spelling(path, request_path.escape(path.text))
    return holds_for_all_readings(path.text, STEPS_AFTER_DECODING, is_allowed)
end

local function has_escaped_slash(path)
    return find(path.spelling, "%%2[Ff]") ~= nil
end

-- The bytes of path.text from `first` to `last`, for a rewrite. A %2F inside them stays one.
function request_path.part(path, first, last)
    local part = sub(path.text, first, last)
    if not has_escaped_slash(path) then
        return part
    end
    local next_separator = string.gmatch(merge_slashes(decode_except_slashes(path.spelling)), "[/%z]+")
    for _ in string.gmatch(sub(path.text, 1, first - 1), "/") do
        next_separator()
    end
    return (gsub(gsub(part, "/", next_separator), "^%z", "/"))
end

-- Returns the captures of path.text as request_path.part() gives them.
function request_path.parts_of(path, captures, expression, options)
    if not captures or not has_escaped_slash(path) then
        return captures
    end
    local parts, by_value = {}, {}
    for number = 1, #captures do
        if captures[number] then
            parts[number] = request_path.part(path, ngx.re.find(path.text, expression, options, nil, number))
            by_value[captures[number]] = parts[number]
        end
    end
    for name, value in pairs(captures) do -- a named group also has a number
        parts[name] = parts[name] or by_value[value]
    end
    return parts
end

-- Call it before grpc_pass, which cannot be given a path: it sends the client's, unless nginx's own was changed.
function request_path.prepare_grpc()
    local var = ngx.var
    if var.ingress_uri ~= var.request_uri then
        local spelling, query = string.match(var.ingress_uri, "^([^?]*)%??(.*)$")
        ngx.req.set_uri(request_path.decode(spelling), false, true)
        var.args = query
    end
end

return request_path
