"""Jobs, init containers and hooks."""
from manifests import *

case("job-sidecar", "the second container never ends", "container helper keeps running", job("true", beside=[container(name="helper")]), ask="job/task")
case("init-file", "it waits for a later container", "starts only after", workload("touch /d/go", init=[container("until [ -f /d/go ]; do sleep 5; done", name="wait")]))
case("endless-hook", "postStart never returns", "postStart", workload(SERVE, "lifecycle: {postStart: {exec: {command: [tail, -f, /dev/null]}}}"))
case("endless-job", "the Job is a server", "never ends", job(SERVE), ask="job/task")
case("server-as-init", "an init container is a server", "restartPolicy: Always", workload(IDLE, init=[container(name="proxy")]))
case("job-deadline", "the deadline is shorter than the work", "activeDeadlineSeconds", job("sleep 100", spec="activeDeadlineSeconds: 10"), ask="job/task")

case("taking-turns", "a Job's pods wait for a host port", HEALTHY, job("sleep 900", "ports: [{containerPort: 1, hostPort: 31871}]", spec="parallelism: 3"), ask="job/task")
case("long-migration", "an init container is at work", HEALTHY, workload(init=[container("echo migrating; sleep 500", name="migrate")]))
case("two-workers", "one container of a Job takes longer", HEALTHY, job("true", beside=[container("sleep 400", name="upload")]), ask="job/task")
case("native-sidecar", "the Job's sidecar is declared as one", HEALTHY, job("sleep 2", init=[container(SERVE, "restartPolicy: Always", "proxy")]), ask="job/task")
case("finished", "the pod and the Job have finished", HEALTHY, job("true"), thing("v1", "Pod", "once", spec=template("once", "true", "", "restartPolicy: Never")["spec"]), ask="")
