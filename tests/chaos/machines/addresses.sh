# shellcheck shell=bash
# Three control planes and a worker change their addresses, one at a time and all at once.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/machines.sh
. tests/tools/mishaps.sh
start_machines one=192.0.2.10 two=192.0.2.20 three=198.51.100.30 four=192.0.2.40
whole() { follows one two three four && serves one two three; }
echo "networking: {backend: ${BACKEND:-auto}}" >"$MACHINES/one/root/skiff.yaml"
check "init" on one skiff init --disable ingress --config /root/skiff.yaml
import_busybox one >/dev/null && deploy_application >/dev/null
check "two control planes and a worker join" eval 'join_cluster two --control-plane && join_cluster three --control-plane && join_cluster four'
recovers "the cluster works" whole

set_address two 192.0.2.21
recovers "one control plane moves" whole
swap_addresses one three
recovers "two swap their addresses across the router" whole
cut_power two && cut_power four
former=${ADDRESS[two]}
boot_at two "${ADDRESS[four]}" && boot_at four "$former"
recovers "a control plane and the worker swap theirs during a power cut" whole

for machine in one two three four; do cut_power $machine; done
unset_clock two four
boot_at four 198.51.100.104 && boot_at three 198.51.100.103 && boot_at two 198.51.100.102 && boot_at one 198.51.100.101
recovers "all boot with new addresses, two of them in 1970, and the store finds a majority" serves one two three
shift_clock 0 two four
recovers "the cluster works when the time has arrived" whole
for machine in one two three four; do recovers "status finds nothing wrong on $machine" on $machine skiff status; done
finish
