# shellcheck shell=bash disable=SC2016
# What is tried on a used machine; sourced inside tests/tools/apart. The machine is 192.0.2.10, and this network is its router.
# The caller defines `as_root COMMAND`, which runs a shell command there, and sets PACKAGE. UP_SETTINGS are further settings of `make up`.
WORK=$PWD/build/cluster/used
CHECKOUT=/home/dev/skiff
PULLED=registry.example/team/web

as_user() {
    as_root "cd $CHECKOUT && setpriv --reuid dev --regid dev --clear-groups env -i HOME=/home/dev KUBECONFIG=$CHECKOUT/build/cluster/admin.kubeconfig \
        PATH=$CHECKOUT/build/tools:/usr/local/bin:/usr/bin:/bin PATIENCE=$PATIENCE bash -ec $(printf %q "$1")"
}
make_up() { as_user "${1:-} sudo make up PATIENCE=$PATIENCE ${UP_SETTINGS:-}"; } # [variables of the user's shell]
inventory() { as_root "$CHECKOUT/tests/platform/used-machine/inventory $1"; }
remember() { for part; do inventory "$part" >"$WORK/$part"; done; }
is_unchanged() { [ -s "$WORK/$1" ] && inventory "$1" | diff "$WORK/$1" -; }
packets() { nft list counter ip watch "$1" | awk '$1 == "packets" {print $2}'; }
in_pod() { as_user "${KUBECTL_THERE:-kubectl} exec deploy/web -- $1"; }
from_pod() { in_pod "timeout $((5 * PATIENCE)) wget -qO- 'http://$1/'"; }

start_internet() {
    local address
    mkdir -p "$WORK"
    for address in 198.51.100.1 169.254.7.7 2001:db8:1::1; do ip address add $address dev lo; done
    ip address add 2001:db8::1/64 dev "$(ip -o route get 192.0.2.10 | awk '{print $3}')" nodad
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=company -days 2 -keyout "$WORK/tls.key" -out "$WORK/tls.crt" \
        -addext subjectAltName=DNS:registry.example,DNS:auth.example,DNS:hidden.example,IP:198.51.100.1 2>/dev/null
    tests/platform/used-machine/internet.py "$WORK" build/images/busybox.tar >"$WORK/internet.log" 2>&1 &
    eventually 30 test -e "$WORK/ready" || { cat "$WORK/internet.log" && return 1; }
    nft -f - <<'EOF'
table ip watch {
    counter sent {}
    counter leaked {}
    chain prerouting {
        type filter hook prerouting priority raw;
        ip saddr 192.0.2.10 ip daddr != { 192.0.2.1, 224.0.0.0/4 } counter name sent
        ip daddr 10.0.0.0/8 counter name leaked
        ip saddr 10.0.0.0/8 counter name leaked
    }
}
EOF
}

# The files of a checkout in which everything is built, as the machine reaches no npm registry.
checkout_files() {
    printf '%s\n' Makefile VERSION common/*.mk deploy tests/platform/used-machine addons/ingress-controller/nginx build/bin build/tools/{host-init,kubectl} \
        build/images/{*.tar,*.stamp,nginx.packages,busybox,busybox.package,busybox.rootfs}
}

step_furnish() {
    check "servers beyond the router" start_internet || return
    as_root 'touch /etc/skiff-test-machine && cat >/root/tls.crt' <"$WORK/tls.crt"
    check "a user, systemd-resolved, a firewall and a Docker container" as_root "$CHECKOUT/tests/platform/used-machine/furnish" || return
    comes_to "the container answers" '^shop$' curl -sS --max-time 20 http://192.0.2.10:8000/ || return
    while :; do
        curl -sS --max-time $((15 * PATIENCE)) http://192.0.2.10:8000/
        sleep 2
    done >"$WORK/shop.log" 2>&1 &
}

step_up() {
    local sent
    remember network packages files
    check_fails "without sudo, make up fails" 'sudo make up' as_user 'make up'
    check_output "and its first line says what to type" '^Run .sudo make up' echo "${LAST_OUTPUT%%$'\n'*}"
    sent=$(packets sent)
    check "sudo make up" make_up 'umask 077;' || { tail -n 30 <<<"$LAST_OUTPUT" && return 1; }
    check_output "the user's kubectl works" '^worker-2 +Ready' as_user 'kubectl get nodes'
    comes_to "the demo answers" 'Hello from' as_user 'curl -sS --resolve my-nest-app.local:8080:127.0.0.1 http://my-nest-app.local:8080/'
    comes_to "and so does its node port" 'Hello from' as_user 'curl -sS http://127.0.0.1:30080/'
    check "skiff status finds no problem" eventually 20 as_user 'skiff status'
    check_output "kubectl flow works" 'pods' as_user 'kubectl flow -n my-nest-app deployment/my-nest-app'
    check_output "and serves its page" '<title>' as_user 'exec 3< <(exec kubectl flow --web 2>&1); trap "kill $!" EXIT
        curl -sSL --cookie "" "$(grep -om1 "http://[^ ]*" <&3)"'
    check_output "skiff host asks sudo by itself" '^worker-1$' as_user 'skiff host worker-1 uname -n'
    check_empty "all that was built belongs to the user" as_user 'find build -path build/cluster -prune -o ! -user dev -print'
    check "the computer's rules, routes and links are untouched" is_unchanged network
    check_equal "the sandbox has sent nothing out so far" "$sent" "$(packets sent)" || grep query "$WORK/internet.log"
    return 0
}

deploy_pulled_image() { # name, image
    as_user "${KUBECTL_THERE:-kubectl} create deployment $1 --image=$2 -- httpd -f -h /etc" &&
        as_user "${KUBECTL_THERE:-kubectl} rollout status deployment/$1 --timeout=$((30 * PATIENCE))s" && return
    as_user "${KUBECTL_THERE:-kubectl} get events"
    return 1
}

step_way_out() {
    local address
    check "a node pulls an image" deploy_pulled_image web $PULLED || return
    check_output "with a token" 'GET /token' cat "$WORK/internet.log"
    comes_to "a pod reaches a server by name, as the computer" 'the web sees .*192.0.2.10' from_pod www.example
    comes_to "and over IPv6" 'the web sees 2001:db8::10' from_pod '[2001:db8:1::1]'
    comes_to "a long DNS answer arrives whole" '^200$' as_user 'skiff host worker-1 getent ahostsv4 many.example | grep -c STREAM'
    check_output "the computer reaches a link-local server" 'the web sees' as_user 'curl -sS http://169.254.7.7/'
    check_output "and its own private one" '^private$' as_user 'curl -sS http://127.0.0.1:9000/'
    for address in 169.254.7.7 {10.89.2.2,10.89.2.3,10.89.0.2,'[fd00::2]',192.0.2.10}:9000; do
        check_fails "a pod does not reach $address" "can't connect" from_pod "$address"
    done
    check_fails "nor a pod's address that no node has" "can't connect|exit code 143" in_pod 'timeout 2 wget -qO- http://10.244.200.1/'
    check_fails "nor an address that no Service has" "exit code 143" in_pod 'timeout 2 wget -qO- http://10.96.200.1/'
    check_equal "no packet of the sandbox's ranges has left" 0 "$(packets leaked)"

    as_root 'cp -a /etc/resolv.conf /root/resolv.conf && printf "nameserver 127.0.0.9\nnameserver 198.51.100.1\n" >/etc/new && mv /etc/new /etc/resolv.conf
        systemctl stop "systemd-resolved*"' 2>/dev/null
    comes_to "a new resolv.conf is followed, past a server that is down" 'the web sees' from_pod changed.example
    check_output "while the hosts keep their own" '^nameserver 10.89.0.2$' as_user 'skiff host worker-1 cat /etc/resolv.conf'
    as_root "mv /root/resolv.conf /etc/resolv.conf && systemctl start systemd-resolved && sv kill $CHECKOUT/build/cluster/service/{slirp,resolver}"
    comes_to "the way out returns after its programs were killed" 'the web sees' from_pod again.example
    return 0
}

step_proxy() {
    check "make up with a proxy on the loopback interface" make_up 'https_proxy=http://localhost:3128 http_proxy=http://localhost:3128' || return
    check "a node pulls through it" deploy_pulled_image hidden hidden.example/team/web
    check_fails "a pod cannot use it" "can't connect" from_pod 10.89.0.2:3128
    check "make up with PROXY_FOR_PODS=1" make_up 'https_proxy=localhost:3128 PROXY_FOR_PODS=1 NO_DEMO=1'
    comes_to "now it can" 'the web sees' from_pod 10.89.0.2:3128
    check_output "OFFLINE=1 closes the running sandbox" 'The sandbox is closed' make_up 'OFFLINE=1 NO_DEMO=1'
    check_fails "for pods too" 'unreachable' from_pod 198.51.100.1
    return 0
}

check_machine_is_as_before() {
    local part
    for part in network packages files; do
        check "its $part: as before" eventually 5 is_unchanged $part
    done
    check_equal "the Docker container has answered throughout" shop "$(sort -u "$WORK/shop.log")"
    return 0
}

step_down() {
    local disk=$CHECKOUT/build/cluster/hosts/worker-1/disk
    as_root "echo notes >$CHECKOUT/build/cluster/notes && mkdir $disk && mount --bind /srv/private $disk"
    check "sudo make down" as_user 'sudo make down'
    check_equal "it keeps just the user's file and mount" './hosts/worker-1/disk/index.html ./notes' \
        "$(as_root "cd $CHECKOUT/build/cluster && find . ! -type d | sort | xargs")"
    as_root "umount $disk"
    check_machine_is_as_before
}

step_init() {
    KUBECTL_THERE='sudo skiff kubectl'
    as_root 'cat >/tmp/skiff.deb' <"$PACKAGE"
    check "the package installs beside Docker" as_root "dpkg --force-unsafe-io --install /tmp/skiff.deb && ln -f $CHECKOUT/build/tools/kubectl /usr/local/bin/" || return
    remember network packages files
    check "sudo skiff init" as_user "sudo skiff init ${INIT_OPTIONS:-}" || return
    # Skiff does not change Docker's rules.
    grep -E '^ *ip6?tables -I ' <<<"$LAST_OUTPUT" | sort -u >"$WORK/advice"
    check "it prints the commands that let pods pass Docker's firewall" test -s "$WORK/advice"
    check_fails "until they are run, status reports that" 'PROBLEM.*Docker' as_user 'sudo skiff status'
    as_root 'sh -e' <"$WORK/advice"
    check "the node pulls an image" deploy_pulled_image web $PULLED || return
    comes_to "a pod reaches a server by name" 'the web sees .*192.0.2.10' from_pod www.example
    check "skiff status finds no problem" eventually 20 as_user 'sudo skiff status'
    return 0
}

step_reset() {
    check "sudo skiff reset" as_user 'sudo skiff reset --yes'
    sed 's/ -I / -D /' "$WORK/advice" | as_root 'sh -e'
    check "it keeps the backups and nothing else" as_root 'rm -rf /var/lib/skiff/backups && { [ ! -e /var/lib/skiff ] || rmdir /var/lib/skiff; }'
    check_machine_is_as_before
}
