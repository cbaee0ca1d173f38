-- The endpoints on nodes that kube-proxy avoids (see avoidance.h).
local state = require "state"
local avoided = {USABLE = 0, LOST = 2} -- as in relay_routes.h

local function build(document)
    return {addresses = document.addresses, choices = setmetatable({}, {__mode = "k"})}
end

-- Can a node become avoided at all? Not on a single machine.
function avoided.is_possible()
    return state.get("avoided", build).addresses ~= nil
end

-- A socket of the relay has its pod's address as a third member.
local function rank_in(addresses, endpoint)
    return addresses and addresses[endpoint[3] or endpoint[1]] or avoided.USABLE
end

function avoided.rank(endpoint)
    return rank_in(state.get("avoided", build).addresses, endpoint)
end

-- The endpoints of the lowest rank, and that rank. The list is returned as it is if nothing is avoided, or if it is nil or empty.
function avoided.best_of(list)
    local current = state.get("avoided", build)
    if not list or not list[1] or not current.addresses or not next(current.addresses) then
        return list, avoided.USABLE
    end
    local best = current.choices[list]
    if not best then
        best = {rank = math.huge}
        for _, endpoint in ipairs(list) do
            local rank = rank_in(current.addresses, endpoint)
            if rank < best.rank then
                best = {rank = rank}
            end
            if rank == best.rank then
                best[#best + 1] = endpoint
            end
        end
        current.choices[list] = best
    end
    return best, best.rank
end

return avoided
