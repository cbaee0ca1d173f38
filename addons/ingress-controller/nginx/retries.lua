-- When a request is sent again (proxy-next-upstream and its limits). nginx takes the conditions from the location, so here they are written
-- to the request's own copy of those settings.
local internals = require "internals"
local retries = {}
local band, bor = require("bit").band, require("bit").bor

local DEFAULT_TRIES = 3
-- NGX_HTTP_UPSTREAM_FT_* of nginx's ngx_http_upstream.h.
local CONDITIONS = {error = 0x2, timeout = 0x4, invalid_header = 0x8, http_500 = 0x10, http_502 = 0x20, http_503 = 0x40, http_504 = 0x80,
                    http_403 = 0x100, http_404 = 0x200, http_429 = 0x400, non_idempotent = 0x4000}
local DEFAULT_CONDITIONS, STATUS_CONDITIONS = 0x6, 0x7f0

-- The policy of an Ingress's settings:
--   tries       how many at most; nil: the default
--   seconds     after which no further one begins; nil: no limit
--   on_error    a broken connection is a reason for another try
--   on_status   so is some status
function retries.policy(settings)
    local conditions, is_off = nil, false
    for word in string.gmatch(settings["proxy-next-upstream"] or "", "%S+") do
        is_off = is_off or word == "off"
        conditions = CONDITIONS[word] and bor(conditions or 0, CONDITIONS[word]) or conditions
    end
    local tries, seconds = settings["proxy-next-upstream-tries"] or (conditions and DEFAULT_TRIES), settings["proxy-next-upstream-timeout"]
    conditions = is_off and 0 or conditions or DEFAULT_CONDITIONS
    return {conditions = conditions, tries = is_off and 1 or tries, seconds = seconds ~= 0 and seconds or nil,
            on_error = band(conditions, CONDITIONS.error) ~= 0, on_status = band(conditions, STATUS_CONDITIONS) ~= 0}
end

retries.DEFAULT = retries.policy({})

-- An endpoint is tried twice only if the Ingress asks for retries. "No limit" (0) gives each endpoint a try.
function retries.count(policy, endpoints)
    if policy.tries == 0 then
        return math.max(endpoints, DEFAULT_TRIES)
    end
    return policy.tries or math.min(endpoints, DEFAULT_TRIES)
end

-- Call it in the balancer, for the first try. It calls set_timeouts(), which must call that of ngx.balancer.
function retries.apply(policy, set_timeouts)
    if policy.conditions == DEFAULT_CONDITIONS and not policy.seconds then
        return set_timeouts()
    end
    local own = internals.copy_upstream_settings(set_timeouts)
    if not own then
        return ngx.log(ngx.ERR, "this nginx cannot apply proxy-next-upstream")
    end
    own.next_upstream, own.next_upstream_timeout = policy.conditions, (policy.seconds or 0) * 1000
end

return retries
