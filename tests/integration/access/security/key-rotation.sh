# shellcheck shell=bash disable=SC2154,SC2034
# Part of security.sh: `skiff rotate-key`. The second control plane joins here.
key_names() { grep -oE 'key(1|-[0-9a-f]{8})\b' <(grep -o 'name: [^,]*' "$MACHINES/$1/etc/kubernetes/pki/encryption.yaml") | xargs; }
read_secret() { on "$1" skiff kubectl get secret s9 -o 'jsonpath={.data.word}'; }
create_secrets() { printf -- '---\n{apiVersion: v1, kind: Secret, metadata: {name: s%d}, immutable: true, data: {word: fish}}\n' {1..40} | k create -f -; }

echo "-- rotating the key"
check "Secrets are created" create_secrets
old_backup=$(on one skiff backup)
check "a dry run" on one skiff rotate-key --dry-run
check_equal "changes nothing" key1 "$(key_names one)"
check "one command rotates the key" on one skiff rotate-key "$timeout"
first=$(key_names one)
check_output "only the new key is left" '^key-[0-9a-f]{8}$' echo "$first"
check_output "and encrypts the last Secret" "^k8s:enc:secretbox:v1:$first:" stored_secret s9
check "a control plane joins with a token from before" on two sh -c "$(<"$MACHINES/join-control-plane") --config /root/settings.yaml $timeout" || give_up
comes_to "and reads the Secret" '^fish$' read_secret two

on two systemctl stop skiff-apiserver skiff-agent
check_fails "a rotation needs all apiservers" 'control plane at 192.0.2.20 must be running' on one skiff rotate-key
on two systemctl start skiff-apiserver
check "and stops if one does not get the key" eventually 20 fails_with '192.0.2.20 has not loaded the keys' on one skiff rotate-key --timeout 2s
check_output "which is not used yet" "^$first key-[0-9a-f]{8}\$" key_names one
second=$(key_names one | cut -d' ' -f2)
on two systemctl start skiff-agent
check_output "the other control plane finishes it" 'Continuing an unfinished rotation' on two skiff rotate-key "$timeout"
check_equal "both have only that key" "$second $second" "$(key_names one) $(key_names two)"
check_output "which encrypts the Secret" "^k8s:enc:secretbox:v1:$second:" stored_secret s9
check "an apiserver restarts" on one systemctl restart skiff-apiserver
comes_to "and reads it" '^fish$' read_secret one
