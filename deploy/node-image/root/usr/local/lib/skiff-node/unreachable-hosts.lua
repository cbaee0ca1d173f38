-- For HAProxy: ends the sessions of a host that has been off or unreachable for UNREACHABLE_SECONDS. A kernel accepts or
-- refuses the connections of the backend "answers" however slow its apiserver is. The option tcp-ut cannot do this job,
-- because it also ends a session whose receiver only pauses.
local limit_seconds = tonumber(os.getenv("UNREACHABLE_SECONDS"))

local function is_unreachable(server)
    local stats = server:get_stats()
    local result = stats.check_status or ""
    return stats.status:match("^MAINT") or result:match("L4TOUT") or
        (result:match("L4CON") and not (stats.last_chk or ""):match("refused"))
end

local function end_sessions(host)
    for _, backend in pairs(core.backends) do
        for name, server in pairs(backend.servers) do
            if name == host or name == host .. "-unready" then
                server:shut_sess()
            end
        end
    end
end

core.register_task(function()
    local unreachable_for = {}
    while true do
        core.sleep(1)
        for host, server in pairs(core.backends.answers.servers) do
            unreachable_for[host] = is_unreachable(server) and (unreachable_for[host] or 0) + 1 or 0
            if unreachable_for[host] >= limit_seconds then
                end_sessions(host)
            end
        end
    end
end)
