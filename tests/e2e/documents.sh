#!/usr/bin/env bash
# Every command that README.md, deploy/README.md and deploy/your-application.md show works as typed. They are read from there: those in blocks
# (```sh), and those in `...` that begin with a program below.
[ "${1:-}" != --help ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
. "$(dirname "$0")/../tools/cluster.sh"
unset KUBECONFIG
work=$(mktemp -d)
documents_folder=$work/documents
cleanup() {
    (
        cd "$work" || exit
        export HOME=$work KUBECONFIG=$top/build/cluster/admin.kubeconfig
        "$KUBECTL" delete ingress,service,deployment hello clock shop --ignore-not-found --wait=false
        "$KUBECTL" delete -f "$top/deploy/examples/postgresql.yaml" --wait=false
        "$KUBECTL" delete secret,pvc postgresql data-postgresql-0 data-postgresql-1 --ignore-not-found --wait=false
    ) >/dev/null 2>&1
    rm -rf "$work"
}
top=$PWD
trap cleanup EXIT
mkdir -p "$documents_folder"

# What is run by others: here it is only looked at. `make` targets must exist; tests/integration/package.sh installs the package.
make() {
    local word
    for word; do
        [[ $word == *=* ]] || grep -qE "^([a-z-]+ )*$word( [a-z-]+)*:" "$top/Makefile" || return
    done
}
apt() { [ "$1" = install ] && [[ $2 == ./build/skiff_*_amd64.deb ]]; }
export -f make apt
export top

# What the reader has beside the documents: programs in folders, and an archive as Docker writes it.
mkdir -p "$documents_folder"/{server,clock,report}
printf '#include <stdio.h>\nint main(void) { return puts("served") < 0; }\n' | gcc -x c -o "$documents_folder/server/server" -
echo 'setInterval(() => console.log(new Date()), 1000)' >"$documents_folder/clock/server.js"
echo 'import json, ssl; print(json.dumps("reported"))' >"$documents_folder/report/report.py"
docker_archive() { # as `docker save` before release 25: without index.json
    local layer=$work/docker/layer
    mkdir -p "$layer/bin"
    cp "$(command -v busybox)" "$layer/bin/busybox"
    tar -C "$layer" -cf "$work/docker/layer.tar" .
    rm -rf "$layer"
    printf '{"architecture":"amd64","os":"linux","config":{"Cmd":["/bin/busybox","echo","shopped"]},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
        "$(sha256sum "$work/docker/layer.tar" | cut -d' ' -f1)" >"$work/docker/config.json"
    echo '[{"Config":"config.json","RepoTags":["shop:1"],"Layers":["layer.tar"]}]' >"$work/docker/manifest.json"
    tar -C "$work/docker" -cf "$1" .
}
docker_archive "$documents_folder/shop.tar"
docker() { [ "$1" = save ] && cat "$work/saved.tar"; }
cp "$documents_folder/shop.tar" "$work/saved.tar"
export -f docker
export work

# commands FILE: in their order, each ended by a zero byte; a here-document belongs to its command. Mere names of commands, as in `kubectl exec`,
# and those with a word to fill in are none.
commands() {
    local line block='' statement=
    while IFS= read -r line; do
        case $line in
        '```sh') block='sh' ;;
        '```') [ -n "$block" ] && block='' || block=other ;;
        *)
            if [ "$block" = sh ]; then
                statement+=$line$'\n'
                [ -z "$(bash -n <<<"$statement" 2>&1)" ] || continue
                printf '%s\0' "$statement"
                statement=
            elif [ -z "$block" ]; then
                grep -oP '(?<!`)`\K((kubectl|skiff|curl|docker|deploy/host) [^\s`]+ |make |\. build/\S+ )[^`]+(?=`)' <<<"$line" |
                    grep -vP '\.\.\.|…|(^|[ /_])[A-Z]{4,}(?![A-Z_]*=)|^kubectl create deployment$' | tr '\n' '\0'
            fi
            ;;
        esac
    done <"$1"
}
# As the reader does, who waits a moment when something isn't there yet.
attempt() {
    local command=$1 shell=(bash -c) input=/dev/null
    if [[ $command == *"exec -it"* ]]; then # wants a terminal, and somebody who types
        printf 'echo typed-%s\nexit\n' by-hand >"$work/typed"
        shell=(script -qec) input=$work/typed
        set -- "$command" /dev/null
    fi
    "${shell[@]}" "$@" <"$input" 2>&1
}
check_command() {
    local command=$1 end=$((SECONDS + 30 * ${PATIENCE:-4})) output status tries=0
    until output=$(attempt "$command") && status=0 && [[ $command != curl* || $output == *[Hh]ello* || $output == *"Good morning"* ]]; do
        status=1
        if [ $SECONDS -ge $end ] || [[ $command == *" create "* || $command == *" expose "* ]]; then break; fi
        pause $((tries++))
    done
    command=${command%%$'\n'*}
    if [ $status = 0 ]; then pass "${command%% # *}"; else fail "$command" "$output"; fi
}
check_document() {
    local command
    echo "$1"
    while IFS= read -r -d '' command <&3; do
        case $command in
        export\ *) eval "$command" ;;
        [[:space:]]*) ;;
        *) check_command "$command" ;;
        esac
    done 3< <(commands "$top/$1")
}
check_document README.md
check_document deploy/README.md
cd "$documents_folder" || exit 1
check_document deploy/your-application.md
cd "$top" || exit 1

# Programs and scripts tell what they are. A script that doesn't know --help would do its work: it isn't tried.
knows_help() { [[ $1 == build/* ]] || grep -qE -- '--help|lib\.sh|tools/cluster\.sh' "$1"; }
answers_help() { local said && knows_help "$1" && said=$("$1" --help 2>&1 </dev/null) && [ -n "$said" ]; }
read -ra components < <(sed -n 's/^COMPONENTS := //p' Makefile) # build/bin has programs of other suites too
for program in "${components[@]/#/build/bin/}" build/tools/host-init $(git ls-files -s deploy tests | awk '$1 == 100755 && $4 !~ /^deploy\/(services|package|vm\/(init|boot))/ {print $4}'); do
    answers_help "$program" || silent="${silent:-} $program"
done
check_equal "--help answers in every program and script" "" "${silent:-}"

# --- what else comes as an image
image() { skiff image "$@"; }
check_fails "a folder that isn't there is refused" 'There is no file or folder' image ./nowhere nowhere:1 -- true
check_output "a name that cannot be one, too" 'is no name of an image' image "$documents_folder/clock" 'Web App' -- true
mkdir "$work/empty" && tar -C "$work/empty" -cf "$work/empty.tar" .
check_output "an archive that holds no image" 'holds no image' image "$work/empty.tar"
head -c 100000 "$work/saved.tar" >"$work/half.tar"
check_output "half an archive" 'only a part of one|is missing' image "$work/half.tar"
gzip -k "$work/saved.tar"
check_output "a compressed archive under another name" '^shop:2 is on worker-1 worker-2' image "$work/saved.tar.gz" shop:2
check_output "is docker.io's, as for everybody else" '^docker.io/library/shop:2$' on worker-2 ctr -n k8s.io images ls -q
says() { # by its log: who attaches may come after the output
    kubectl run "$1" --image="$2" --restart=Never && eventually_output 30 . kubectl logs "$1"
    kubectl delete pod "$1" --wait=false
}
check_output "it runs" '^shopped' says shop shop:2
check_output "a compiled program runs with its libraries" '^served' says server server:1
check_output "a program in Python with its standard library" '^"reported"' says report report:1
finish
