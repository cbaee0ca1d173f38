#!/usr/bin/env bash
# growth.sh [SEED [MANIFESTS [REGEX]]]: no request may crash or stall the apiserver. Requests of many shapes are sent at one size and at
# ten times that size, and neither the instructions that they take (counted by callgrind) nor their heap may grow much faster. Requests
# past the limits must be refused within 100 MB. SEED chooses which lists and maps of how many MANIFESTS grow; REGEX chooses shapes by name.
# suite: tier=full seconds=66 needs=uninstrumented covers=apiserver
# It needs uninstrumented programs, because it measures memory or instructions.
cd "$(dirname "$0")/../../.." || exit 1
. tests/lib.sh
. tests/tools/control-plane.sh
make -s build/lib/heap_peak.so || exit 1
WORK=$(mktemp -d)
trap 'control_plane_stop; rm -rf "$WORK"' EXIT

# Two apiservers on one store: the first with its heap measured, the second under callgrind, which writes a file for each request.
cat >"$WORK/apiserver" <<END
#!/usr/bin/env bash
[[ \$* == *--secure-port=35711* ]] || HEAP_PEAK_FILE=$WORK/heap LD_PRELOAD=$PWD/build/lib/heap_peak.so exec build/bin/apiserver "\$@"
exec valgrind --tool=callgrind --vgdb=no --callgrind-out-file=$WORK/work --compress-strings=no \\
    --separate-threads=yes --toggle-collect={run_handler,serve_list} --dump-after={run_handler,serve_list} build/bin/apiserver "\$@"
END
chmod +x "$WORK/apiserver"
CP_SINGLE=1 CP_APISERVER_PROGRAM=$WORK/apiserver control_plane_start "$WORK/cp" 35700 || tail -n 20 "$WORK"/cp/*.log
disown "${CP_APISERVER[1]}" # the test ends it
python3 -B tests/integration/api/growth/measure.py "$API" "$API2" "$CP_DIR/pki" "$WORK" "${CP_APISERVER[1]}" "$@"
