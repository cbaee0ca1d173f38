#!/usr/bin/env bash
# Jobs and CronJobs with real pods: indexes, policies, deadlines, rest, schedules; each pod counts once though the controller is killed.
# suite: tier=full seconds=39 needs=cluster covers=controller-manager
. "$(dirname "$0")/../tools/cluster.sh"
test_namespace e2e-jobs
spec() { # fields of a Job, a line for the shell
    printf "{%s, template: {spec: {restartPolicy: Never, terminationGracePeriodSeconds: 1, containers: [{name: c, image: '%s',
      command: [sh, -c, '%s'], resources: {requests: {cpu: 5m, memory: 4Mi}}}]}}}" "$1" "$BUSYBOX" "$2"
}
job() { # name, fields, a line for the shell
    printf -- "---\napiVersion: batch/v1\nkind: Job\nmetadata: {name: %s}\nspec: %s\n" "$1" "$(spec "$2" "$3")"
}
cronjob() {
    printf -- "---\napiVersion: batch/v1\nkind: CronJob\nmetadata: {name: %s}\nspec: {%s, jobTemplate: {spec: %s}}\n" "$1" "$2" "$(spec 'backoffLimit: 1' "$3")"
}
status() { kn get job "$1" -o jsonpath="{.status.$2}"; }
status_is() { [ "$(status "$1" "$2")" = "$3" ]; }
reasons() { status "$1" 'conditions[?(@.status=="True")].reason'; }
held_pods() { kn get pods -o json | jq '[.items[]|select(.metadata.finalizers)]|length'; }
no_pods() { prints_nothing kn get pods "$@" -o name; }

{
    job squares 'completions: 5, parallelism: 3, completionMode: Indexed' 'echo $(hostname) $((JOB_COMPLETION_INDEX * JOB_COMPLETION_INDEX))'
    job hopeless 'backoffLimit: 5, podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: In, values: [42]}}]}' 'exit 42'
    job endless 'activeDeadlineSeconds: 2, parallelism: 2' 'sleep 1000'
    job patient 'suspend: true' 'echo at last'
    job brief 'ttlSecondsAfterFinished: 0' 'true'
    job first 'completions: 3, parallelism: 3, completionMode: Indexed, successPolicy: {rules: [{succeededCount: 1}]}' '[ $JOB_COMPLETION_INDEX = 1 ] || sleep 1000'
    cronjob often 'schedule: "@every 2s"' 'echo now'
    cronjob yearly 'schedule: "0 4 1 1 *", timeZone: Europe/Rome' 'echo by hand'
} >build/cluster/jobs.yaml
check "Jobs and CronJobs are taken" kn apply -f build/cluster/jobs.yaml
rm build/cluster/jobs.yaml
check_output "one by hand" 'job.batch/now created' kn create job now --from=cronjob/yearly

check "an indexed job completes" kn wait --for=condition=complete job/squares --timeout=60s
check_equal "all its indexes" "0-4 5" "$(status squares completedIndexes) $(status squares succeeded)"
check_equal "each pod knows which one it is" "squares-0 0 squares-1 1 squares-2 4 squares-3 9 squares-4 16" \
    "$(kn logs -l job-name=squares --tail=-1 | sort | xargs)"
check_output "kubectl's columns" '^squares +Complete +5/5 ' kn get job squares
check "exit code 42 fails the job at once" kn wait --for=condition=failed job/hopeless --timeout=60s
check_equal "for this reason" "PodFailurePolicy PodFailurePolicy 1" "$(reasons hopeless) $(status hopeless failed)"
check "so does the deadline" kn wait --for=condition=failed job/endless --timeout=60s
check_equal "and ends the pods" "DeadlineExceeded DeadlineExceeded 2" "$(reasons endless) $(status endless failed)"
check "one success is enough where the policy says so" kn wait --for=condition=complete job/first --timeout=60s
check_equal "the others are ended" "SuccessPolicy SuccessPolicy 1" "$(reasons first) $(status first completedIndexes)"
check "a suspended job has no pods" no_pods -l job-name=patient
kn patch job patient -p '{"spec":{"suspend":false}}' >/dev/null
check "until it goes on" kn wait --for=condition=complete job/patient --timeout=60s
check "a job whose time is up goes" eventually 30 not_found kn get job brief
check "that by hand completes" kn wait --for=condition=complete job/now --timeout=60s
check_output "a schedule makes jobs" '^often-[0-9]+' eventually_output 20 '^often-[0-9]+' kn get jobs --no-headers
check_output "and tells of it" 'SuccessfulCreate .*Created job often-' eventually_output 10 'Created job often-' kn describe cronjob often
kn delete cronjob often >/dev/null
check "what it made goes with it" eventually 30 lacks often kn get jobs -o name
comes_to "nothing holds pods that have ended" '^0$' held_pods

# The examples, with their data.
check "files and their backup" kn apply -f deploy/examples/backup.yaml
write='{"spec": {"containers": [{"name": "c", "image": "'$BUSYBOX'", "command": ["sh", "-c", "echo precious >/files/a && mkdir /files/b && echo too >/files/b/c"], "volumeMounts": [{"name": "f", "mountPath": "/files"}]}], "volumes": [{"name": "f", "persistentVolumeClaim": {"claimName": "files"}}]}}'
kn run write --image="$BUSYBOX" --restart=Never --overrides="$write" >/dev/null
sed 's/completions: 1000/completions: 12/' deploy/examples/batch.yaml | kn apply -f - >/dev/null
check "files are written" kn wait --for=jsonpath='{.status.phase}'=Succeeded pod/write --timeout=60s
kn create job backup-now --from=cronjob/backup >/dev/null
check "a backup at once" kn wait --for=condition=complete job/backup-now --timeout=60s
check_output "has them all" ': 2 files$' kn logs job/backup-now
kn run lose --image="$BUSYBOX" --restart=Never --overrides="${write/echo precious*too >\/files\/b\/c/rm -r \/files\/*}" >/dev/null
check "files are lost" kn wait --for=jsonpath='{.status.phase}'=Succeeded pod/lose --timeout=60s
kn create job restore-now --from=cronjob/restore >/dev/null
check "the backup comes back" kn wait --for=condition=complete job/restore-now --timeout=60s
kn run read --image="$BUSYBOX" --restart=Never --overrides="${write/echo precious*too >\/files\/b\/c/cat \/files\/a \/files\/b\/c}" >/dev/null
check "and is read" kn wait --for=jsonpath='{.status.phase}'=Succeeded pod/read --timeout=60s
check_equal "with what was written" "precious too" "$(kn logs read | xargs)"
check "a batch of indexes" kn wait --for=condition=complete job/primes --timeout=60s
check_equal "there are 1,438 primes below 12,000" 1438 \
    "$(kn get pods -l job-name=primes -o jsonpath='{range .items[*]}{..terminated.message}{"\n"}{end}' | awk '{n += $1} END {print n}')"

job many 'completions: 24, parallelism: 8' 'sleep 0.5' | kn apply -f - >/dev/null
check "many pods" eventually 30 sh -c "[ \$('$KUBECTL' -n $NS get job many -o jsonpath='{.status.succeeded}') -ge 3 ]"
leader=$(k get lease -n kube-system kube-controller-manager -o jsonpath='{.spec.holderIdentity}')
on "${leader%%_*}" kill -9 "$(component_pid "${leader%%_*}" controller-manager)"
check "the controller is killed, and they complete" kn wait --for=condition=complete job/many --timeout=60s
check_equal "each has counted once, and none was too many" "24 24" "$(status many succeeded) $(kn get pods -l job-name=many -o name | wc -l)"
kn delete job many >/dev/null
check "pods go with their job" eventually 30 no_pods -l job-name=many
finish
