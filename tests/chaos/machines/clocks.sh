# shellcheck shell=bash
# A control plane and two workers have wrong clocks, lose their network, and get each other's addresses.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
start_machines one=192.0.2.10 two=192.0.2.20 three=192.0.2.30
whole() { follows one two three; }
shift_clock $((5 * YEAR)) one
check "init with a clock that is five years ahead" on_clock one skiff init --disable ingress
import_busybox one >/dev/null && deploy_application >/dev/null
join_early() { on "$1" sh -c "$(on_clock one skiff token create) ${2:-}" && import_busybox "$1"; }
check "two workers join, one with a fixed address" eval 'join_early two && join_early three "--address 192.0.2.30"'
shift_clock 0 one
recovers "the cluster works when the clock is corrected" whole

cut_power one
unset_clock one
boot_at one 192.0.2.11
recovers "and when the control plane boots in 1970 with a new address" whole
shift_clock 0 one
recovers "and when the time arrives" whole

set_address three 192.0.2.31
recovers "a fixed address stays, and status says why" fails_with 'does not have the address 192.0.2.30, which localAPIEndpoint' on three skiff status
sed -i /advertiseAddress/d\;/localAPIEndpoint/d "$MACHINES/three/etc/kubernetes/skiff.yaml"
recovers "without the setting, the worker follows" whole
swap_addresses two three
recovers "the workers swap their addresses" whole

address=${ADDRESS[two]}
cut_power two
unset_clock two
boot_at two ""
recovers "a worker without a network is noticed" k wait node/two --for=condition=Ready=Unknown --timeout=5s
k delete pods --field-selector spec.nodeName=two --wait=false >/dev/null
shift_clock "$DAY" one three
set_address one 192.0.2.12
set_address three "$address"
recovers "another gets its address meanwhile" k logs "$(pod_field web three .metadata.name)"
connect two 192.0.2.22
recovers "it rejoins a day later, still in 1970, although the control plane has moved" whole
finish
