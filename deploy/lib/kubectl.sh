# shellcheck shell=bash
# kubectl for the scripts that wait for the sandbox. Sourced after lib.sh, never run.

# On a busy computer a TLS handshake can exceed kubectl's fixed limit of 10 seconds, and kubectl then ignores its --timeout and fails.
# The request has not been sent, so it is safe to repeat.
patient_kubectl() {
    local deadline=$((SECONDS + 60 * $(patience))) errors status
    while :; do
        status=0
        { errors=$("$TOOLS/kubectl" --kubeconfig "$CLUSTER/admin.kubeconfig" "$@" 2>&1 >&3) || status=$?; } 3>&1
        if ((status == 0 || SECONDS >= deadline)) || [[ $errors != *'TLS handshake timeout'* ]]; then break; fi
        echo "The apiserver is slow to answer; trying again." >&2
    done
    [[ -z $errors ]] || echo "$errors" >&2
    return "$status"
}
