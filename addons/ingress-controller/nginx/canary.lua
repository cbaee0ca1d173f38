-- Which of a path's backends a request goes to: that of its Ingress, or of a canary beside it.
local avoided = require "avoided"
local balancer = require "balancer"
local canary = {}

-- true, false, or nil: this header or cookie says nothing.
local function asked_for(settings)
    local var = ngx.var
    local header, cookie = settings["canary-by-header"], settings["canary-by-cookie"]
    local value = header and ngx.req.get_headers(0)[header]
    if type(value) == "table" then
        value = value[1]
    end
    if value then
        local wanted, pattern = settings["canary-by-header-value"], settings["canary-by-header-pattern"]
        if wanted then
            if value == wanted then
                return true
            end
        elseif pattern then
            if ngx.re.find(value, pattern, "jo") then
                return true
            end
        elseif value == "always" then
            return true
        elseif value == "never" then
            return false
        end
    end
    value = cookie and var["cookie_" .. cookie]
    if value == "always" then
        return true
    elseif value == "never" then
        return false
    end
end

local function by_weight(settings)
    local total = math.max(settings["canary-weight-total"] or 100, 1)
    return math.random(total) <= (settings["canary-weight"] or 0)
end

-- A canary whose nodes do not answer counts as one without endpoints, unless the Ingress' own backend is no better.
local function can_serve(backend, main)
    local rank = balancer.rank(backend)
    return rank < avoided.LOST or (rank == avoided.LOST and balancer.rank(main) >= rank)
end

-- A client that affinity has bound to one of them stays there.
function canary.choose(location, settings)
    if not location.canaries then
        return location.backend
    end
    local bound = settings.affinity and settings["affinity-canary-behavior"] ~= "legacy" and balancer.bound_backend(settings)
    if bound == balancer.digest(location.backend) then
        return location.backend
    end
    for _, other in ipairs(location.canaries) do
        if can_serve(other.backend, location.backend) then
            local wanted = asked_for(other.settings)
            if bound == balancer.digest(other.backend) or wanted or (wanted == nil and by_weight(other.settings)) then
                return other.backend
            end
        end
    end
    return location.backend
end

return canary
