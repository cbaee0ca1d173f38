# shellcheck shell=bash disable=SC2154
# Sourced by setting-changes.sh.
echo "-- add-ons"
controller=(-n ingress-nginx get deployment ingress-nginx-controller)
uid_of() { k "$@" -o 'jsonpath={.metadata.uid}'; }

add_settings 'addons: {ingress: false}'
check_output "a dry run lists what would be deleted" '^Would delete Namespace ingress-nginx$' upgrade --dry-run
uid=$(uid_of "${controller[@]}")
check_fails "a change that fails" 'was rolled back' change '{addons: {ingress: false}, scheduler: {extraArgs: {secure-port: 6443}}}'
check_equal "has deleted nothing" "${uid:-a UID}" "$(uid_of "${controller[@]}")"
check "one that works" change 'addons: {ingress: false}'
check "writes a backup, and then deletes" has_line 'The backup is .*Deleted Namespace ingress-nginx' "${LAST_OUTPUT//$'\n'/ }"
check "the add-on is turned on again at once" change 'addons: {ingress: true}'
check "and is there" k "${controller[@]}"

k -n ingress-nginx create secret generic certificate >/dev/null
k get storageclass local-path -o yaml >"$root/root/class.yaml"
check "the user replaces the StorageClass by a copy" k replace --force -f /root/class.yaml
k apply -f - >/dev/null 2>&1 <<<'{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}'
check_output "a Namespace with a Secret stays" 'Namespace ingress-nginx stays, because it holds the Secret certificate' \
    change 'addons: {ingress: false, storage: false}'
check "with the Secret" k -n ingress-nginx get secret certificate
check "but without the controller" eventually 10 not_found k "${controller[@]}"
check "the copy stays, and so does what the user has applied too" k get storageclass/local-path ingressclass/nginx
check_fails "an add-on does not take the name of the user's object" 'addons.storage: .*your StorageClass local-path' \
    change 'addons: {ingress: false}'

put /etc/kubernetes/addons/mine.yaml <<<'{apiVersion: v1, kind: ServiceAccount, metadata: {name: ingress-nginx, namespace: ingress-nginx}}'
check "the add-ons directory defines an object with an add-on's name" eventually 20 k -n ingress-nginx get serviceaccount ingress-nginx
check_lacks "which an upgrade without a change does not delete" 'Deleted' change 'addons: {ingress: false, storage: false}'
k delete storageclass local-path >/dev/null
add_settings $'addons: {ingress: false}\n---'
remember_settings
must "the storage is turned on again" upgrade
