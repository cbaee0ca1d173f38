#!/usr/bin/env bash
# Images from a registry with TLS and basic authentication: pull policies, pull secrets, back-off, parallel pulls,
# credential provider plug-ins.
# suite: tier=full seconds=48 needs=cluster covers=kubelet
. "$(dirname "$0")/../tools/cluster.sh"
. tests/tools/kubelet-flags.sh
test_namespace e2e-node-images
HOST=worker-1
REGISTRY=cp-1:5000
work=$(mktemp -d)
chmod 755 "$work"
PKI=$PWD/build/cluster/pki
cp "$PKI/ca.crt" "$work/ca.crt" # a host does not see the cluster's
certs=build/cluster/hosts/$HOST/etc/kubernetes/certs.d/$REGISTRY
ctr() { on $HOST ctr -n k8s.io "$@"; }
remove_images() { ctr images ls -q | grep "^$REGISTRY/" | while read -r i; do ctr images rm "$i" >/dev/null; done; }
cleanup() {
    [ -z "${registry:-}" ] || kill "$registry" 2>/dev/null
    on cp-1 pkill -f "$work/registry.yml"
    [ -z "${stalling:-}" ] || on cp-1 kill "$(<"$work/stalling.pid")"
    k delete ns "$NS" --wait=false >/dev/null 2>&1
    on $HOST rm -f /var/lib/kubelet/pulled-images.json
    kubelet_flags $HOST >/dev/null 2>&1
    remove_images
    rm -rf "$work" "$certs" "${certs%:*}:5001"
}
trap cleanup EXIT

# --- the registry, on a host of the cluster, with a certificate of the cluster's authority
printf '[req]\ndistinguished_name=dn\n[dn]\n' >"$work/openssl.cnf"
openssl req -x509 -config "$work/openssl.cnf" -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -CA "$PKI/ca.crt" -CAkey "$PKI/ca.key" \
    -keyout "$work/tls.key" -out "$work/tls.crt" -days 2 -subj /CN=cp-1 -addext subjectAltName=DNS:cp-1 -addext basicConstraints=critical,CA:FALSE 2>/dev/null
perl -e 'my @c = ("a".."z", "A".."Z", 0..9); print "puller:", crypt("open-sesame", "\$2b\$05\$" . join("", map { $c[rand @c] } 1..21) . "e"), "\n"' >"$work/htpasswd"
cat >"$work/registry.yml" <<YAML
version: 0.1
log: {level: error, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: $work/data}}
http: {addr: ":5000", secret: x, tls: {certificate: $work/tls.crt, key: $work/tls.key}}
auth: {htpasswd: {realm: skiff, path: $work/htpasswd}}
YAML
on cp-1 docker-registry serve "$work/registry.yml" >"$work/registry.log" 2>&1 &
registry=$!
mkdir -p "$certs"
cp "$PKI/ca.crt" "$certs/ca.crt"
printf 'server = "https://%s"\n[host."https://%s"]\n  ca = "/etc/kubernetes/certs.d/%s/ca.crt"\n' "$REGISTRY" "$REGISTRY" "$REGISTRY" >"$certs/hosts.toml"
asks() { [ "$(on $HOST curl -s -o /dev/null -w '%{http_code}' --cacert "$work/ca.crt" "$@" https://$REGISTRY/v2/)" = "${wanted:-401}" ]; }
check "a registry that wants a password" eventually 15 asks
wanted=200
check "and takes the right one" asks -u puller:open-sesame
push() { # name
    ctr images tag --force "$BUSYBOX" "$REGISTRY/$1" >/dev/null
    ctr images push --user puller:open-sesame --hosts-dir /etc/kubernetes/certs.d "$REGISTRY/$1" >/dev/null
}
check "images are pushed" push team/app:1
for i in app:2 app:3 app:4; do push "team/$i"; done
remove_images

pod() { # name, image, policy, pod fields, container fields
    kn apply -f - >/dev/null <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: $HOST
  terminationGracePeriodSeconds: 0
  ${4:-}
  containers:
  - {name: main, image: "$2", imagePullPolicy: $3, command: [sleep, "1000"]${5:+, $5}}
YAML
}
waiting() { kn get pod "$1" -o jsonpath='{.status.containerStatuses[0].state.waiting.reason}'; }
waiting_is() { [ "$(waiting "$1")" = "$2" ]; }
pull_failed() { [[ $(waiting "$1") =~ ^(ErrImagePull|ImagePullBackOff)$ ]]; }
ready() { kn wait "pod/$1" --for=condition=Ready --timeout="${2:-30}s"; }

# --- crictl
crictl() { on $HOST "$PWD/build/bin/crictl" "$@"; }
check_fails "crictl pull without credentials" 'level=fatal msg="pulling image: rpc error: .*(401|authorization|no basic auth)' crictl pull $REGISTRY/team/app:1
check_output "with --creds" '^Image is up to date for sha256:[0-9a-f]{64}$' crictl pull --creds puller:open-sesame $REGISTRY/team/app:1
check "with --auth" crictl pull --auth "$(printf puller:open-sesame | base64)" $REGISTRY/team/app:2
check_output "the image has a digest" "^$REGISTRY/team/app +2 +[0-9a-f]{13} +[0-9a-f]{13} " crictl images --digests $REGISTRY/team/app:2
remove_images

# --- without credentials
pod anonymous $REGISTRY/team/app:1 IfNotPresent
# ErrImagePull lasts for a second after each try: it takes a watch to see it.
check_output "without credentials" ' ErrImagePull ' up_to 40 ' ErrImagePull ' "$KUBECTL" -n "$NS" get pod anonymous -w
check "the kubelet backs off" eventually 20 waiting_is anonymous ImagePullBackOff
check_output "and says of what" 'Back-off pulling image "cp-1:5000/team/app:1"' eventually_output 5 'Back-off pulling' kn describe pod anonymous
comes_to "and why" 'Failed to pull image "cp-1:5000/team/app:1": .*(401|authorization|no basic auth)' kn describe pod anonymous
pod never $REGISTRY/team/app:1 Never
check "policy Never of an absent image" eventually 10 waiting_is never ErrImageNeverPull
check_output "says so" 'Container image "cp-1:5000/team/app:1" is not present with pull policy of Never' kn get pod never -o jsonpath='{.status.containerStatuses[0].state.waiting.message}'
pod invalid 'team/UPPER' IfNotPresent
check "a name that is none" eventually 10 waiting_is invalid InvalidImageName

# --- Skiff's own images come back
check_output "the pause image is removed" '^Deleted: skiff.local/pause:1$' crictl rmi skiff.local/pause:1
check "and the name of the DNS server's" ctr images rm skiff.local/dns:1
kn run bundled --image=skiff.local/dns:1 --image-pull-policy=Always --restart=Never --overrides="{\"spec\": {\"nodeName\": \"$HOST\"}}" -- --version >/dev/null
check "a pod that needs both runs" kn wait pod/bundled --for=jsonpath='{.status.phase}'=Succeeded --timeout=20s
check_lacks "at its first try" Warning kn events --for pod/bundled
check_output "the image is pinned again" '^skiff.local/pause +1 .* true$' crictl images --pinned

# --- pull secrets
kn create secret docker-registry wrong --docker-server=$REGISTRY --docker-username=puller --docker-password=nonsense >/dev/null
kn create secret docker-registry right --docker-server=$REGISTRY --docker-username=puller --docker-password=open-sesame >/dev/null
pod secret $REGISTRY/team/app:1 IfNotPresent 'imagePullSecrets: [{name: right}]'
check "with a pull secret" ready secret
comes_to "an event tells of the pull" 'Successfully pulled image "cp-1:5000/team/app:1" in ' kn describe pod secret
kn create secret docker-registry copy --docker-server=$REGISTRY --docker-username=puller --docker-password=open-sesame >/dev/null
pod same-password $REGISTRY/team/app:1 Never 'imagePullSecrets: [{name: copy}]'
pod other-password $REGISTRY/team/app:1 Never 'imagePullSecrets: [{name: wrong}]'
pod no-password $REGISTRY/team/app:1 IfNotPresent
pod by-id "$(crictl images -q $REGISTRY/team/app:1)" Never
check "a pod with the same credentials uses the image on the node" ready same-password
check "one with others may not" eventually 10 waiting_is other-password ErrImageNeverPull
check "one without any must pull it" eventually 20 pull_failed no-password
check "the image's ID is no way around that" eventually 10 waiting_is by-id ErrImageNeverPull
check "a kubelet that trusts only some preloaded images" kubelet_flags $HOST --image-pull-credentials-verification-policy=NeverVerifyAllowlistedImages \
    --preloaded-images-verification-allowlist="${BUSYBOX%:*},$REGISTRY/team/*"
ctr images tag "$BUSYBOX" $REGISTRY/team/imported:1 $REGISTRY/teammate:1 >/dev/null
pod listed $REGISTRY/team/imported:1 Never
pod unlisted $REGISTRY/teammate:1 Never
pod later $REGISTRY/team/app:1 Never
check "runs those" ready listed
check "but no others" eventually 10 waiting_is unlisted ErrImageNeverPull
check "and remembers which it has pulled" eventually 10 waiting_is later ErrImageNeverPull
kn delete pod listed unlisted later by-id {same,other,no}-password >/dev/null
check "a kubelet of 1.34" kubelet_flags $HOST --emulated-version=1.34
check "lets the pod without credentials use the image" ready anonymous
check "and the one that never pulls" ready never
check "the kubelet is as before" kubelet_flags $HOST
volume() { # name, pod fields: a pod that has an image of the registry as its volume
    pod "$1" "$BUSYBOX" IfNotPresent "volumes: [{name: v, image: {reference: \"$REGISTRY/team/app:4\", pullPolicy: Always}}]
  ${2:-}" 'volumeMounts: [{name: v, mountPath: /v}]'
}
volume locked
check "an image volume without credentials" eventually 20 pull_failed locked
volume opened 'imagePullSecrets: [{name: right}]'
check "with a pull secret" ready opened
check_output "has the image's files" '^/v/bin/busybox$' kn exec opened -- ls /v/bin/busybox
check "the kubelet backs off from the other" eventually 20 waiting_is locked ImagePullBackOff
comes_to "and says why" 'Back-off pulling image "cp-1:5000/team/app:4": ErrImagePull: ' kn get pod locked -o jsonpath='{.status.containerStatuses[0].state.waiting.message}'
pod always $REGISTRY/team/app:1 Always
check "policy Always asks the registry again" eventually 20 pull_failed always
pod several $REGISTRY/team/app:2 IfNotPresent 'imagePullSecrets: [{name: missing}, {name: wrong}, {name: right}]'
check "of several secrets the right one is found" ready several
comes_to "one that is missing is told of" 'FailedToRetrieveImagePullSecret' kn describe pod several
kn patch serviceaccount default -p '{"imagePullSecrets":[{"name":"right"}]}' >/dev/null
# Admission reads the account from a cache.
pods_get_secret() { [ "$(kn run trial --image="$BUSYBOX" --dry-run=server -o jsonpath='{.spec.imagePullSecrets[*].name}')" = right ]; }
eventually 5 pods_get_secret
pod account $REGISTRY/team/app:3 Always
check "a pull secret of the ServiceAccount" ready account
remove_images
many=(one two three four five)
for n in "${many[@]}"; do pod "$n" "$REGISTRY/team/app:$((RANDOM % 4 + 1))" Always; done
check "five pulls at a time" kn wait pod/one pod/two pod/three pod/four pod/five --for=condition=Ready --timeout=40s
check_output "status.containerStatuses has the image's id" '^sha256:[0-9a-f]{64}|@sha256:' kn get pod one -o jsonpath='{.status.containerStatuses[0].imageID}'

# --- a credential provider plug-in
mkdir "$work/plugins"
cat >"$work/plugins/keys" <<'SH'
#!/bin/sh
# Gives the password for the image that it is asked for, and keeps a diary.
request=$(cat)
echo "$1 $PLUGIN_REALM $request" >>"$(dirname "$0")/diary"
echo '{"kind":"CredentialProviderResponse","apiVersion":"credentialprovider.kubelet.k8s.io/v1","cacheKeyType":"Registry","cacheDuration":"1h","auth":{"cp-*:5000/team":{"username":"puller","password":"open-sesame"}}}'
SH
chmod 755 "$work/plugins/keys"
cat >"$work/providers.yaml" <<YAML
apiVersion: kubelet.config.k8s.io/v1
kind: CredentialProviderConfig
providers:
- name: keys
  matchImages: ["cp-*:5000/team"]
  defaultCacheDuration: 10m
  apiVersion: credentialprovider.kubelet.k8s.io/v1
  args: [--of-the-test]
  env: [{name: PLUGIN_REALM, value: realm-1}]
YAML
kn patch serviceaccount default --type=json -p '[{"op":"remove","path":"/imagePullSecrets"}]' >/dev/null
kn delete pods --all --grace-period=0 --force >/dev/null 2>&1
remove_images
echo '{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration, maxParallelImagePulls: 2}' >"$work/kubelet.yaml"
check "a kubelet with a credential provider" kubelet_flags $HOST --config="$work/kubelet.yaml" --image-credential-provider-config="$work/providers.yaml" --image-credential-provider-bin-dir="$work/plugins"
pod plugged $REGISTRY/team/app:1 Always
check "its pods need no secret" ready plugged
check_output "the plug-in was asked as configured" '^--of-the-test realm-1 \{"apiVersion":"credentialprovider.kubelet.k8s.io/v1","kind":"CredentialProviderRequest","image":"cp-1:5000/team/app:1"\}$' cat "$work/plugins/diary"
pod again $REGISTRY/team/app:2 Always
check "another image of the registry" ready again
check_equal "comes by the answer that is remembered" 1 "$(wc -l <"$work/plugins/diary")"

# --- a provider that exchanges ServiceAccount tokens
echo '  tokenAttributes: {serviceAccountTokenAudience: registry, cacheType: ServiceAccount, requireServiceAccount: true, requiredServiceAccountAnnotationKeys: [role]}' >>"$work/providers.yaml"
kn create -f - >/dev/null <<YAML
{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "audience"},
 "rules": [{"apiGroups": [""], "resources": ["registry"], "verbs": ["request-serviceaccounts-token-audience"]}]}
YAML
kn create rolebinding audience --role=audience --group=system:nodes >/dev/null
for name in first second; do kn create serviceaccount $name && kn annotate serviceaccount $name role=puller other=x; done >/dev/null
on $HOST rm /var/lib/kubelet/pulled-images.json "$work/plugins/diary"
check "a kubelet whose provider has tokenAttributes" kubelet_flags $HOST --config="$work/kubelet.yaml" --image-credential-provider-{config="$work/providers.yaml",bin-dir="$work/plugins"}
pod token $REGISTRY/team/app:1 Always 'serviceAccountName: first'
check "pulls for a pod with such an account" ready token
asked() { cut -d' ' -f3- "$work/plugins/diary" | jq -c '[.serviceAccountAnnotations, (.serviceAccountToken | split(".")[1] | gsub("-"; "+") | gsub("_"; "/") | @base64d | fromjson | .aud[], .sub)]'; }
check_equal "the provider got its token and annotation" "[{\"role\":\"puller\"},\"registry\",\"system:serviceaccount:$NS:first\"]" "$(asked)"
pod same-account $REGISTRY/team/app:1 Never 'serviceAccountName: first'
pod cached $REGISTRY/team/app:1 Always 'serviceAccountName: first'
pod other-account $REGISTRY/team/app:1 IfNotPresent 'serviceAccountName: second'
pod unannotated $REGISTRY/team/app:1 IfNotPresent
for name in same-account cached other-account; do check "the pod $name runs" ready $name; done
check "an account without the annotation gets no image" eventually 20 pull_failed unannotated
check_equal "the provider was asked once for each account" 2 "$(asked | wc -l)"
kn delete pod unannotated >/dev/null

# --- maxParallelImagePulls
on cp-1 sh -c 'echo $$ >"$0" && exec "$@"' "$work/stalling.pid" /usr/bin/python3 "$PWD/tests/e2e/stalling-registry.py" 5001 "$work/answer" >"$work/stalled" 2>/dev/null &
stalling=$!
mkdir -p "${certs%:*}:5001"
echo 'server = "http://cp-1:5001"
[host."http://cp-1:5001"]' >"${certs%:*}:5001/hosts.toml"
check "a registry that keeps its clients waiting" eventually 15 on $HOST curl -s http://cp-1:5001/
for n in 1 2 3; do pod "stalled-$n" "cp-1:5001/image-$n" Always; done
stalled() { sort -u "$work/stalled" | wc -l; }
check "three pods are ready for its images" kn wait pod/stalled-{1,2,3} --for=condition=PodReadyToStartContainers --timeout=30s
comes_to "two pulls begin" '^[23]$' stalled
pod present "$BUSYBOX" IfNotPresent
check "a pod whose image is present does not wait for them" ready present
check_equal "the third pull does" 2 "$(stalled)"
touch "$work/answer"
for n in 1 2 3; do check "pull $n ends when the registry answers" eventually 20 pull_failed "stalled-$n"; done
finish
