#!/usr/bin/env bash
# Claimed devices from ResourceSlice to container, with a DRA driver on worker-1 (dra/driver.py).
# suite: tier=full seconds=14 needs=cluster covers=kubelet,scheduler
# shellcheck source=tests/tools/cluster.sh
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-dra
WORK=$(mktemp -d)
DRIVER=dra.example.com
DATA=/var/lib/skiff/e2e-dra
protoc --proto_path=. --python_out="$WORK" kubelet/dra/dra.proto kubelet/csi/registration.proto kubelet/devices/devices.proto
cleanup() {
    kn delete pods --all --timeout=30s >/dev/null 2>&1 # while the driver is there
    k delete "ns/$NS" "deviceclass/$DRIVER" "resourceslice/$DRIVER" --wait=false >/dev/null 2>&1
    on worker-1 rm -rf "$DATA"
    rm -rf "$WORK"
}
trap cleanup EXIT
pod() { # name, the request that its container uses ("": all)
    cat <<YAML
---
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 1
  resourceClaims: [{name: c, resourceClaimName: shared}]
  containers:
  - name: main
    image: $BUSYBOX
    command: [sh, -c, 'echo "has \$FIRST,\$SECOND,\`head -c 3 /dev/claimed 2>/dev/null | wc -c\`"; exec sleep 100000']
    resources: {claims: [{name: c, request: "$2"}]}
YAML
}
shows() { check_output "$1" "$2" eventually_output 60 "$2" "${@:3}"; }
health() { kn get pod "$1" -o json | jq -r '[.status.containerStatuses[].allocatedResourcesStatus[]? | .name, (.resources[] | .resourceID, .health, .message // empty)] | join(" ")'; }
report() { on worker-1 sh -c "echo '$1' >$DATA/new && mv $DATA/new $DATA/health"; }
pod_resources() {
    on worker-1 env PYTHONPATH="$WORK" /usr/bin/python3 -B "$PWD/tests/e2e/devices/plugin.py" resources List |
        jq -r ".pods[] | select(.name == \"$1\") | .containers[].claims[]? | [.name, (.devices[] | .driver, .pool, .device, .cdiDevices[].name)] | join(\" \")"
}
unprepared() { on worker-1 grep -c '^unprepare shared' "$DATA/calls"; }

kn create -f - >/dev/null <<YAML
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: $DRIVER}
spec: {extendedResourceName: example.com/claimed, selectors: [{cel: {expression: 'device.driver == "$DRIVER"'}}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: $DRIVER}
spec: {driver: $DRIVER, nodeName: worker-1, pool: {name: worker-1, generation: 1, resourceSliceCount: 1}, devices: [{name: a}, {name: b}]}
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {name: shared}
spec: {devices: {requests: [{name: first, exactly: {deviceClassName: $DRIVER}}, {name: second, exactly: {deviceClassName: $DRIVER}}]}}
$(pod both "")
$(pod one second)
YAML
shows "pods wait for the driver" "DRA driver $DRIVER is not registered" kn get events
on worker-1 sh -c "mkdir -p $DATA && touch $DATA/broken"
on worker-1 env PYTHONPATH="$WORK" setsid /usr/bin/python3 -B "$PWD/tests/e2e/dra/driver.py" "$DRIVER" "$DATA" >"$WORK/driver.log" 2>&1 </dev/null &
shows "and while it fails" "the device is on fire" kn get events
check_equal "they do not run" "Pending Pending" "$(kn get pods -o jsonpath='{.items[*].status.phase}')"
on worker-1 rm "$DATA/broken"
shows "a container has the devices of its claim" "^has 1,2,3$" kn logs both
shows "or of the request that it names" "^has ,2,0$" kn logs one
shows "a device's health is unknown until its driver reports it" "^claim:c/second $DRIVER/test=second Unknown$" health one
report '{"first": {"health": "HEALTHY"}, "second": {"health": "UNHEALTHY", "message": "too hot"}}'
shows "then the pod's status has it" "^claim:c $DRIVER/test=first Healthy $DRIVER/test=second Unhealthy too hot$" health both

k create -f - >/dev/null <<YAML
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: absent.$DRIVER}
spec: {driver: absent.$DRIVER, nodeName: worker-1, pool: {name: worker-1, generation: 1, resourceSliceCount: 1}, devices: [{name: a}]}
YAML
old=$(component_pid worker-1 kubelet)
on worker-1 kill -9 "$old"
check "the kubelet is killed and back" eventually 30 component_restarted worker-1 kubelet "$old"
check "it deletes the slice of a driver that is not there" k wait --for=delete "resourceslice/absent.$DRIVER" --timeout=60s
check "and keeps that of the running one" k get "resourceslice/$DRIVER"
report "{\"second\": {\"health\": \"HEALTHY\", \"timeout_seconds\": 1, \"message\": \"$(printf '%02000d' 0)\"}}"
shows "it follows the health again, and shortens a long message" 'second Healthy 0{1021}\.\.\.$' health one
report '{}'
shows "a report expires" "second Unknown$" health one
check_equal "the PodResources API names the device" "shared $DRIVER worker-1 second $DRIVER/test=second" "$(pod_resources one)"
check "one pod ends" kn delete pod one --timeout=60s
check_equal "the claim stays prepared for the other" 0 "$(unprepared)"
check "that ends too" kn delete pod both --timeout=60s
check_equal "the claim is unprepared" 1 "$(unprepared)"
shows "and deallocated" "shared +pending" kn get resourceclaims

kn create -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: extended}
spec:
  restartPolicy: Never
  containers:
  - {name: with, image: $BUSYBOX, command: [sh, -c, 'echo "has \$FIRST,\$SECOND"'], resources: {limits: {example.com/claimed: 1}}}
  - {name: without, image: $BUSYBOX, command: [sh, -c, 'echo "has \$FIRST,\$SECOND"']}
YAML
shows "a container gets a device for an extended resource" "^has 1,$" kn logs extended -c with
shows "and its neighbour does not" "^has ,$" kn logs extended -c without
shows "that claim is unprepared when the pod has ended" "^unprepare extended-" on worker-1 cat "$DATA/calls"
finish
