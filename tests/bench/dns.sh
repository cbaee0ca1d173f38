#!/usr/bin/env bash
# Answers per second of one dns thread, over loopback. Needs a running cluster: the names are its own.
. "$(dirname "$0")/../tools/cluster.sh"
. tests/bench/figures.sh
. tests/bench/cgroups.sh
work=$(mktemp -d)
in_own_group build/bin/dns --kubeconfig="$KUBECONFIG" --bind-address=127.0.0.1 --port=15353 --metrics-port=15354 --upstream=127.0.0.1:1 --lameduck=0s 2>"$work/log" &
pid=$!
trap 'kill $pid; rm -rf "$work"' EXIT
eventually 10 curl -sf http://127.0.0.1:15354/readyz || exit 1
cat >"$work/queries" <<EOF
kubernetes.default.svc.cluster.local A
kubernetes.default.svc.cluster.local AAAA
_https._tcp.kubernetes.default.svc.cluster.local SRV
kube-dns.kube-system.svc.cluster.local A
10-244-0-7.default.pod.cluster.local A
none.default.svc.cluster.local A
1.0.96.10.in-addr.arpa PTR
example.com.default.svc.cluster.local AAAA
EOF
cpu() { awk '{print ($14 + $15) * 10}' /proc/$pid/stat; } # ms
echo "dns, one thread (goal: 50,000 answers/s on one core)"
printf '%-30s %12s %14s %12s %12s %12s\n' "" "answers/s" "per CPU-second" "average ms" "p99 at 10k/s" "lost"
# p99 MODE: milliseconds, asked at a fifth of the goal's rate; each answer's time is written down by the client.
p99() {
    dnsperf -s 127.0.0.1 -p 15353 -d "$work/queries" -m "$1" -l "$(sized 3 1)" -c 16 -T 1 -q 400 -Q 10000 -v 2>/dev/null | awk '/^> / {print $NF * 1000}' | sort -n |
        awk '{v[NR] = $1} END {printf NR ? "%.2f" : "UNMEASURED", v[int(NR * 0.99)]}'
}
for mode in udp tcp; do
    before=$(cpu)
    dnsperf -s 127.0.0.1 -p 15353 -d "$work/queries" -m $mode -l "$(sized 5 1)" -c 16 -T 1 -q 400 >"$work/out" 2>&1
    used=$(($(cpu) - before))
    awk -v mode=$mode -v used=$used -v p99="$(p99 $mode)" '/Queries completed/ {done = $3} /Queries lost/ {lost = $3} /Queries per second/ {rate = $4}
        /Average Latency/ {ms = $4 * 1000} END {printf "%-30s %12s %14d %12.2f %12s %12d\n", mode, done ? int(rate) : "UNMEASURED", done * 1000 / (used ? used : 1), ms, p99, lost}' "$work/out"
done
printf '%-30s %12s\n' "memory, MB" "$(memory_mb $pid)"
