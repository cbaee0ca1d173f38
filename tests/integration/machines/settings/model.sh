# shellcheck shell=bash disable=SC2016,SC2034,SC2154
# What the user has made on the machine `target` and in its cluster, and the conditions that must hold after every change.
SETTINGS=/etc/kubernetes/skiff.yaml
NAMESPACES=(default kube-system kube-public kube-node-lease ingress-nginx shop)
USER_FILES=(/etc/mine /srv/{shared,private}/notes.txt /srv/shared/upgrade-notes.tar.gz /srv/docker /etc/kubernetes/pki/ca.{crt,key})
newest=0

KUBECTL_FLAGS=("--request-timeout=$((10 * PATIENCE))s")
put() { on "$1" sh -c 'mkdir -p "${0%/*}" && cat >"$0.new" && mv "$0.new" "$0"' "$2"; } # machine, path
applied_settings() { jq .applied.settings "$MACHINES/$target/etc/kubernetes/skiff-state.json"; }

# A CA that is due for extension at once.
supply_ca() {
    mkdir -p "$MACHINES/one/etc/kubernetes/pki" &&
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 700 -subj /CN=company \
            -addext keyUsage=critical,keyCertSign,digitalSignature -keyout "$MACHINES/one/etc/kubernetes/pki/ca.key" -out "$MACHINES/one/etc/kubernetes/pki/ca.crt"
}

# The files that values.txt names.
write_user_files() {
    local keys=$MACHINES/one/etc/kubernetes/pki/encryption.yaml path
    echo '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None}]}' | put "$target" /etc/mine/audit.yaml
    sed 's/\[secrets\]/[secrets, configmaps, gadgets.example.com]/' "$keys" | put "$target" /etc/mine/wider.yaml
    sed -E "s|secret: \"[^\"]*\"|secret: \"$(head -c 32 /dev/zero | base64)\"|" "$keys" | put "$target" /etc/mine/other-key.yaml
    printf 'version = 2\nroot = "/var/lib/containerd"\n' | put "$target" /etc/mine/other-root.toml
    for path in /srv/shared/{notes.txt,upgrade-notes.tar.gz} /srv/docker/{containerd.sock,io.containerd.metadata.v1.bolt/meta.db}; do
        echo "$path" | put "$target" "$path"
    done
    echo notes | put "$target" /srv/private/notes.txt
    on "$target" sh -c 'chmod 700 /srv/private && mkdir /srv/links && ln -s /etc/kubernetes/cni /etc/kubernetes/pki /var/lib /var/lib/skiff/containerd /srv/links/'
    describe_user_files >"$MACHINES/user-files"
}
describe_user_files() {
    on "$target" sh -c 'find "$@" -type f ! -name containerd.toml -exec md5sum {} + 2>/dev/null | sort' - "${USER_FILES[@]}"
    on "$target" stat -c '%A %U %n' /etc/mine /srv /srv/shared /var/lib /var/log
}

deploy_application() {
    k apply -f - <<YAML
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {app: web}}
spec:
  nodeSelector: {kubernetes.io/hostname: $target}
  tolerations: [{operator: Exists}]
  containers:
  - name: web
    image: $BUSYBOX
    imagePullPolicy: Never
    command: [sh, -c, 'trap exit TERM; httpd -f -p 8080 -h /www & wait']
    resources: {requests: {cpu: 50m}}
    volumeMounts: [{name: data, mountPath: /www}, {name: scratch, mountPath: /scratch}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: web}}, {name: scratch, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 8080, nodePort: 30080}]}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: gadgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Gadget, plural: gadgets}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
YAML
}

# Each step rewrites every object, so that it is stored with the settings of that step.
write_objects() {
    local namespace kind
    for namespace in "${NAMESPACES[@]}"; do
        for kind in 'v1, kind: Secret' 'v1, kind: ConfigMap' 'example.com/v1, kind: Gadget'; do
            printf -- '---\n{apiVersion: %s, metadata: {name: mine, namespace: %s, labels: {step: "%s"}}}\n' "$kind" "$namespace" "$newest"
        done
    done | k apply --server-side -f -
}
write_files() { k exec web -- sh -c "echo $newest | tee /www/index.html /scratch/number && sync /www/index.html /scratch/number"; }
write_data() {
    newest=$((newest + 1))
    must "$newest is written to the objects" eventually 30 write_objects
    must "and to the volumes" eventually 30 write_files
}

has_objects() {
    local found
    found=$(k get secrets,configmaps,gadgets --all-namespaces -l "step=$newest" -o name) && echo "$found" &&
        [ "$(wc -l <<<"$found")" -eq $((3 * ${#NAMESPACES[@]})) ]
}
has_files() {
    describe_user_files | diff "$MACHINES/user-files" - &&
        on "$target" sh -ec 'grep -x "$1" /var/lib/skiff/volumes/pvc-*/index.html; grep -x "$1" /var/lib/kubelet/pods/*/volumes/*/scratch/number' - "$newest"
}
count_processes() { on "$target" pgrep --count -f "$1" || true; }
has_one_writer_at_most() { [ "$(count_processes '^httpd -f')" -le 1 ]; }
runs_no_container() { [ "$(count_processes '^(httpd -f|/pause$)')" -eq 0 ]; }
# Each pod has one sandbox.
runs_no_unseen_container() {
    local pods
    pods=$(k get pods --all-namespaces --field-selector "spec.nodeName=$target,status.phase=Running" -o name) || return
    echo "$pods" && on "$target" pgrep -af '^/pause$'
    [ "$(count_processes '^/pause$')" -eq "$(wc -w <<<"$pods")" ]
}
serves_page() { [ "$(curl -sf --noproxy '*' --max-time 2 "http://${ADDRESS[$target]}:30080/")" = "$newest" ]; }
starts_new_pod() {
    k run "new-$newest-$RANDOM" --image="$BUSYBOX" --image-pull-policy=Never --restart=Never --rm --attach --pod-running-timeout=$((15 * PATIENCE))s \
        --overrides="{\"spec\": {\"nodeName\": \"$target\"}}" -- true
}
has_no_crash() {
    lacks 'code=dumped|status=(4/ILL|6/ABRT|7/BUS|8/FPE|11/SEGV)|[Ww]atchdog timeout' on "$target" journalctl --no-pager --quiet _PID=1 &&
        { [ ! -s "${SKIFF_FAULT_LOG:-}" ] || { cat "$SKIFF_FAULT_LOG" && false; }; }
}

check_nothing_is_lost() {
    must "the API answers, with the objects of every namespace" eventually 60 has_objects
    must "the user's files and volumes are there" has_files
    must "no two processes use the volume" has_one_writer_at_most
    must "no program has crashed" has_no_crash
}
check_everything() {
    check_nothing_is_lost
    must "the application answers" eventually 60 serves_page
    must "a new pod starts from the imported image" starts_new_pod
    must "status is ok" eventually 60 on "$target" skiff status
    must "no container runs unseen" eventually 30 runs_no_unseen_container
}

# The effects of values.txt.
file_has() { on "$target" grep -F -- "$2" "$1"; }
runs_with() { on "$target" sh -c 'tr "\0" "\n" <"/proc/$(systemctl show -P MainPID "skiff-$1")/cmdline"' - "$1" | grep -F -- "$2"; }
node_has() { k get node "$target" -o json | grep -F -- "$1"; }
node_lacks() { lacks "$1" k get node "$target" -o json; }
resolves() { k exec web -- nslookup -type=a "$1"; }
certificate_names() { openssl x509 -noout -ext subjectAltName -in "$MACHINES/one/etc/kubernetes/pki/apiserver.crt"; }
certificate_has() { certificate_names | grep -F -- "$1"; }
