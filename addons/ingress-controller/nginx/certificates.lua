-- Which certificate a TLS client gets, by the name it asks for (SNI).
local state = require "state"
local ssl = require "ngx.ssl"
local certificates = {}

local function build(document)
    return {hosts = document.hosts or {}, ports = document.ports or {}, pairs = document.pairs or {}, parsed = {}}
end

local function choose(hosts, name)
    if name then
        name = string.lower(name)
        if hosts[name] then
            return hosts[name]
        end
        -- The longest wildcard first; those of Gateways go any number of labels deep.
        local dot = string.find(name, ".", 1, true)
        while dot do
            local id = hosts["*" .. string.sub(name, dot)]
            if id then
                return id
            end
            dot = string.find(name, ".", dot + 1, true)
        end
    end
    return hosts[""]
end

local function parse(c, id)
    if not c.parsed[id] then
        local pair = c.pairs[id]
        local chain, err = ssl.parse_pem_cert(pair.certificate)
        local key, key_err = ssl.parse_pem_priv_key(pair.key)
        if not chain or not key then
            ngx.log(ngx.ERR, "certificate ", id, ": ", err or key_err)
            return nil
        end
        c.parsed[id] = {chain = chain, key = key}
    end
    return c.parsed[id]
end

-- Without a certificate of its own a name gets the default one of nginx.conf.
function certificates.present()
    state.await_documents()
    local c = state.get("certificates", build)
    local own = c.ports[tostring(ssl.server_port())] -- a Gateway's
    local name = string.lower(ssl.server_name() or "")
    if own then
        require("clients").ask(require("gateway").own_client_rule(ssl.server_port(), name))
    elseif require("router").rejects_handshake(name) then
        return ngx.exit(ngx.ERROR)
    else
        require("clients").ask(require("router").client_rule(name))
        local ciphers = require("router").ciphers_of(name)
        if ciphers and not require("internals").set_ciphers(ciphers) then
            ngx.log(ngx.ERR, "OpenSSL has none of the ssl-ciphers of ", name)
        end
    end
    local id = choose(own or c.hosts, ssl.server_name())
    local pair = id and c.pairs[id] and parse(c, id)
    if not pair then
        return
    end
    ssl.clear_certs()
    local ok, err = ssl.set_cert(pair.chain)
    if ok then
        ok, err = ssl.set_priv_key(pair.key)
    end
    if not ok then
        ngx.log(ngx.ERR, "certificate ", id, ": ", err)
        return ngx.exit(ngx.ERROR)
    end
end

return certificates
