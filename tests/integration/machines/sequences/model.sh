# shellcheck shell=bash
# What the machine must hold. Each step writes a new number into a Secret, which needs both the store and the keys, and into a volume.
newest=0 in_store=0
backup_paths=() # backups, and the directories that restores set aside
declare -A in_backup=()

# shellcheck disable=SC2034 # for k
KUBECTL_FLAGS=("--request-timeout=$((10 * PATIENCE))s")

deploy_application() {
    k apply -f - <<YAML
apiVersion: v1
kind: Secret
metadata: {name: number}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: web}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: $BUSYBOX
        imagePullPolicy: Never
        command: [sh, -c, 'test -e /www/index.html || echo 0 >/www/index.html; exec httpd -f -p 8080 -h /www']
        resources: {requests: {cpu: 50m}}
        volumeMounts: [{name: data, mountPath: /www}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: web}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 8000, targetPort: 8080}]}
YAML
}

write_number() {
    k patch secret number -p "{\"stringData\": {\"n\": \"$newest\"}}" && k exec deploy/web -- sh -c "echo $newest >/www/index.html"
}
write_data() {
    in_store=$((++newest))
    must "$newest is written" eventually 30 write_number
}

page() { curl -sf --noproxy '*' --max-time 2 http://192.0.2.10:8000/; }
stored() { k get secret number --ignore-not-found -o 'go-template={{.data.n | base64decode}}'; }

# first_answer_is VALUE COMMAND: it may take a while to answer, but must never give a wrong answer first.
first_answer_is() {
    local answer end=$((SECONDS + 60 * PATIENCE))
    until answer=$("$2" 2>/dev/null); do
        [ $SECONDS -lt $end ] || { echo "no answer" && return 1; }
        sleep 0.3
    done
    echo "the answer is \"$answer\""
    [ "$answer" = "$1" ]
}

# Status reports the missing disk, or else the application works without it.
status_is_truthful() {
    local status
    if status=$(on one skiff status 2>&1); then
        echo "$status" && [ "$(page)" = "$newest" ]
    else
        echo "$status" && has_line '^PROBLEM.*[Mm]ount' "$status"
    fi
}

# An empty answer counts as a wrong one; no answer does not.
shows_no_wrong_data() {
    local answer
    if answer=$(page) && [ "$answer" != "$newest" ]; then echo "the volume has \"$answer\"" && return 1; fi
    if answer=$(PATIENCE=1 stored) && [ "$answer" != "$in_store" ]; then echo "the store has \"$answer\"" && return 1; fi
}

remember_backup() {
    [ -n "${in_backup[$1]:-}" ] || backup_paths+=("$1")
    in_backup[$1]=$in_store
}
set_aside_directories() { on one find -L /var/lib/etcd-lite -maxdepth 3 -path '*/data.before-restore*/member' -printf '%h\n' 2>/dev/null | sort -V; }

# The user has asked to delete the store.
forget_set_aside_directories() {
    local index
    for index in "${!backup_paths[@]}"; do
        [[ ${backup_paths[index]} == *.tar.gz ]] || unset 'in_backup[${backup_paths[index]}]' 'backup_paths[index]'
    done
}

check_files() {
    must "other files are unchanged" foreign_files_are_unchanged one
    must "the backups are there" on one ls -d "${backup_paths[@]}"
    must "and the volume's data" on one sh -c "grep -x $newest /var/lib/skiff/volumes/pvc-*/index.html"
}

check_everything() {
    must "the store has $in_store" first_answer_is "$in_store" stored
    must "the application answers with $newest" first_answer_is "$newest" page
    must "status is ok" eventually 60 on one skiff status
    check_files
}

restore_every_backup() {
    local path
    for path in "${backup_paths[@]}"; do
        must "$path is restored" on one skiff restore --yes "$path"
        must "and has ${in_backup[$path]}" first_answer_is "${in_backup[$path]}" stored
    done
}
