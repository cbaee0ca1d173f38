# shellcheck shell=bash
# Sourced by the benchmarks that can measure an earlier release too: AGAINST=previous, or a version, or a commit.
#   EARLIER        that release's tree; empty without AGAINST
#   EARLIER_NAME   a heading for its figures
. tests/tools/earlier-release.sh
EARLIER='' EARLIER_NAME=''
if [[ -n ${AGAINST:-} ]]; then
    [[ $AGAINST != previous ]] || AGAINST=$(previous_release)
    EARLIER=$(release_directory "$AGAINST") && unpack_release "$EARLIER" || exit 1
    EARLIER_NAME=$(cut -c1-10 <<<"${AGAINST/#*-skiff./skiff.}")
fi

# build_earlier TARGET...: builds those programs of the earlier release, if there is one. Exits if that fails.
build_earlier() {
    [[ -z $EARLIER ]] || make -s -j"$(nproc)" -C "$EARLIER" "$@" >/dev/null || { echo "$EARLIER_NAME does not build" >&2 && exit 1; }
}

# with_earlier COMMAND...: tests/tools/control-plane.sh starts the earlier release's servers while that command runs.
with_earlier() { CP_STORE_PROGRAM=$EARLIER/build/bin/etcd-lite CP_APISERVER_PROGRAM=$EARLIER/build/bin/apiserver "$@"; }
