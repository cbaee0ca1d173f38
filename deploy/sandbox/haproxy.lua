-- Ends the sessions of an apiserver that stays unready while another one stays ready. It hangs or is cut off from the
-- store, and its watches would be silent. While no apiserver is ready, clients have nowhere better to go.
local grace_seconds = tonumber(os.getenv("GRACE_SECONDS"))

core.register_task(function()
    local ready_for, unready_for = {}, {}
    while true do
        core.sleep(1)
        local has_alternative = false
        for name in pairs(core.backends.any.servers) do
            local is_ready = core.backends.ready.servers[name]:get_stats().status:match("^UP")
            ready_for[name] = is_ready and (ready_for[name] or 0) + 1 or 0
            unready_for[name] = is_ready and 0 or (unready_for[name] or 0) + 1
            has_alternative = has_alternative or ready_for[name] >= grace_seconds
        end
        for name, seconds in pairs(unready_for) do
            if has_alternative and seconds >= grace_seconds then
                core.backends.ready.servers[name]:shut_sess()
                core.backends.ready.servers[name .. "-unready"]:shut_sess()
                core.backends.any.servers[name]:shut_sess()
            end
        end
    end
end)
