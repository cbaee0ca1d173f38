"""Jobs, init containers and hooks."""
from programs import *

RUN_NAME = """env: [{name: RUN, valueFrom: {fieldRef: {fieldPath: "metadata.labels['job-name']"}}}]"""
SECOND_RUN = ["create job task-1 --from=cronjob/task", "wait job/task-1 --for=condition=Failed --timeout=240s", "create job task-2 --from=cronjob/task"]

case("job-sidecar", "the second container never ends", "container helper keeps running", job("true", beside=[container(name="helper")]), ask="job/task")
case("init-file", "it waits for a later container", "waits for its init container.*until . -f /d/go", workload("touch /d/go", init=[container("until [ -f /d/go ]; do sleep 5; done", name="wait")]),
     hint=True)
case("endless-hook", "postStart never returns", "postStart", workload(SERVE, "lifecycle: {postStart: {exec: {command: [tail, -f, /dev/null]}}}"))
case("endless-job", "the Job is a server", "is running.*exec httpd -f", job(SERVE), ask="job/task", hint=True)
case("server-as-init", "an init container is a server", "restartPolicy: Always", workload(IDLE, init=[container(name="proxy")]))
case("job-deadline", "the deadline is shorter than the work", "activeDeadlineSeconds", job("sleep 100", spec="activeDeadlineSeconds: 10"), ask="job/task")
case("cron-hung-run", "a run that hangs holds back all later ones", "Forbid|concurrencyPolicy|JobAlreadyActive",
     cron_job("echo exporting; mkfifo /tmp/rows; gzip </tmp/rows", "schedule: '* * * * *', concurrencyPolicy: Forbid"), then=["sleep 100"], ask="cronjob/task", hint=True)
case("cron-last-failed", "the next run is under way, and the last one has failed", "can't open '/data/orders'",
     edit(cron_job(":"), "spec.jobTemplate.spec", job("[ $RUN = task-1 ] || sleep 900; cat /data/orders", RUN_NAME, spec="backoffLimit: 0")["spec"]),
     then=SECOND_RUN, ask="cronjob/task", also=r"is running Job task-2, but its last run failed \(Job task-1\)")
case("cron-failed-deleted", "each run exceeds its deadline, and failed Jobs are not kept", "last run.*longer than specified deadline.*activeDeadlineSeconds",
     edit(cron_job(":", "schedule: '* * * * *', failedJobsHistoryLimit: 0"), "spec.jobTemplate.spec", job("sleep 900", spec="activeDeadlineSeconds: 3")["spec"]),
     then=["sleep 15"], ask="cronjob/task")
case("cron-deadline-raised", "the last run exceeded a deadline that has been raised since", "its last run failed.*changed since",
     edit(cron_job(":"), "spec.jobTemplate.spec", job("sleep 900", spec="activeDeadlineSeconds: 3")["spec"]),
     then=[*SECOND_RUN[:2], patch("cronjob/task", "spec: {jobTemplate: {spec: {activeDeadlineSeconds: 2000}}}"), SECOND_RUN[2]], ask="cronjob/task", hint=True)
case("job-index-range", "there are more completions than shards", "IndexError|out of range",
     job("python3 -c \"import os; print(os.environ['SHARDS'].split()[int(os.environ['JOB_COMPLETION_INDEX'])])\"", f"{PYTHON}, {env(SHARDS='eu us')}",
         spec="completionMode: Indexed, completions: 3, backoffLimit: 1"), ask="job/task")
case("cron-february-30", "the schedule names a day that never comes", "30 2 \\*|February|never (runs|comes|occurs|fires|matches|be)",
     cron_job("echo saved", "schedule: '0 0 30 2 *'"), ask="cronjob/task")
case("indexed-no-subdomain", "the Job's pods lack subdomain, so they have no DNS names", "(?<!-)subdomain|task-0\\.task", service("task", "port: 7000", "clusterIP: None"),
     job("httpd -p 7000; until nc -w 2 task-0.task.NAMESPACE.svc.cluster.local. 7000 -e true; do sleep 4; done; sleep 40", spec="completionMode: Indexed, completions: 2, parallelism: 2"), ask="job/task")
case("job-parallelism-zero", "the Job that the pod waits for has parallelism 0", "parallelism(?!-)", *redis(), job(f"{CLI} set seeded yes", REDIS, spec="parallelism: 0"),
     workload(init=[container(f"until {CLI} get seeded | grep yes; do echo 'waiting for job task'; sleep 4; done", REDIS, "wait")]), then=up("redis"), ask="")
case("lost-exit-code", "a pipe hides that the dump has failed", "code 0, but.*can't open", job("cat /data/orders | gzip >/tmp/backup.gz; echo done"), ask="job/task", hint=True)

case("taking-turns", "a Job's pods wait for a host port", HEALTHY, job("sleep 900", "ports: [{containerPort: 1, hostPort: 31871}]", spec="parallelism: 3"), ask="job/task")
case("long-migration", "an init container is at work", HEALTHY, workload(init=[container("echo migrating; sleep 500", name="migrate")]))
case("two-workers", "one container of a Job takes longer", HEALTHY, job("true", beside=[container("sleep 400", name="upload")]), ask="job/task")
case("native-sidecar", "the Job's sidecar is declared as one", HEALTHY, job("sleep 2", init=[container(SERVE, "restartPolicy: Always", "proxy")]), ask="job/task")
case("finished", "the pod and the Job have finished", HEALTHY, job("true"), thing("v1", "Pod", "once", spec=template("once", "true", "", "restartPolicy: Never")["spec"]), ask="")
case("job-second-attempt", "the Job succeeded on its retry", HEALTHY, claim(),
     job("[ -e /data/tried ] && echo imported && exit; touch /data/tried; echo 'ERROR:  deadlock detected'; exit 1", mount("/data"), CLAIMED), ask="job/task,")
case("cron-repaired", "an earlier run failed, and the latest succeeded", HEALTHY, settings({"SOURCE": "/exports"}),
     thing("batch/v1", "CronJob", "task", spec={"schedule": "0 3 1 1 *", "jobTemplate": {
         "spec": job("tar cf /tmp/backup.tar $SOURCE", FROM_SETTINGS, spec="backoffLimit: 0")["spec"]}}),
     then=["create job task-1 --from=cronjob/task", "wait job/task-1 --for=condition=Failed --timeout=240s", patch("configmap/settings", "data: {SOURCE: /etc}"),
           "sleep 5", "create job task-2 --from=cronjob/task"], ask="cronjob/task")
case("job-leader-decides", "the success policy needs only index 0, and the other pod was stopped", HEALTHY,
     job("[ $JOB_COMPLETION_INDEX = 0 ] || sleep 9999; sleep 10; echo trained", spec="completionMode: Indexed, completions: 2, parallelism: 2, successPolicy: {rules: [{succeededIndexes: '0'}]}"), ask="job/task,")
case("job-tests-denial", "the Job proves that a login is refused", HEALTHY, *redis("--requirepass example"),
     job(f"{CLI} --no-auth-warning -a wrong ping | grep NOAUTH && echo '1 passed, 0 failed'", REDIS, init=awaits("redis", 6379)), then=up("redis"), ask="job/task,")
