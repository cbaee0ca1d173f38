#!/usr/bin/env bash
# Claimed devices from ResourceSlice to container, with a DRA driver on worker-1 (devices/driver.py).
# shellcheck source=tests/tools/cluster.sh
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-devices
WORK=$(mktemp -d)
DRIVER=dra.e2e.skiff.dev
DATA=/var/lib/skiff/e2e-devices
protoc --proto_path=. --python_out="$WORK" kubelet/dra/dra.proto kubelet/csi/registration.proto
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
unprepared() { on worker-1 grep -c '^unprepare shared' "$DATA/calls"; }

kn create -f - >/dev/null <<YAML
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: $DRIVER}
spec: {selectors: [{cel: {expression: 'device.driver == "$DRIVER"'}}]}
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
on worker-1 env PYTHONPATH="$WORK" setsid /usr/bin/python3 -B "$PWD/tests/e2e/devices/driver.py" "$DRIVER" "$DATA" >"$WORK/driver.log" 2>&1 </dev/null &
shows "and while it fails" "the device is on fire" kn get events
check_equal "they do not run" "Pending Pending" "$(kn get pods -o jsonpath='{.items[*].status.phase}')"
on worker-1 rm "$DATA/broken"
shows "a container has the devices of its claim" "^has 1,2,3$" kn logs both
shows "or of the request that it names" "^has ,2,0$" kn logs one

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
check "one pod ends" kn delete pod one --timeout=60s
check_equal "the claim stays prepared for the other" 0 "$(unprepared)"
check "that ends too" kn delete pod both --timeout=60s
check_equal "the claim is unprepared" 1 "$(unprepared)"
shows "and deallocated" "shared +pending" kn get resourceclaims
finish
