# The status and the kubelet's Events of the pod $name. Times, addresses, IDs and the runtime's own words only have to be present.
def general:
    gsub("^\\d{4}-\\d\\d-.*Z$"; "TIME") | gsub("[0-9a-f]{64}|[0-9a-f-]{36}"; "ID") | gsub("kube-api-access-\\w+"; "TOKEN")
    | gsub("back-off \\w+"; "back-off") | gsub("(rpc error.*|failed to pull and unpack).*"; "WHY") | gsub("probe failed.*"; "probe failed");

{
    status: (.items[] | select(.kind == "Pod" and .metadata.name == $name) | .status | .conditions |= sort_by(.type)),
    # Simulated nodes post no Events about resizing, and a real one may have to wait for its network.
    # As in Kubernetes, a real restart whose image fails alternates with a back-off. A simulated one stays with the image's error.
    events: [.items[] | select(.involvedObject.name == $name and .source.component == "kubelet" and (.reason | test("^(Resize|Network)") | not))
        | select($name != "new-image" or .reason != "BackOff")
        | select(.message | test("kube-api-access") | not) | "\(.type) \(.reason) \(.involvedObject.fieldPath): \(.message | general)"] | unique
}
| walk(if type == "string" then general
    elif type == "object" then with_entries(if .key | test("IPs?$|^imageID$") then .value |= (length > 0) elif .key == "restartCount" then .value |= (. > 0) else . end)
    else . end)
