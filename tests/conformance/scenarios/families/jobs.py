"""A Job, or a CronJob whose runs are triggered by backdating its status, with pods that end in every way."""
from families.objects import template

WORLD = "control"
RULES = [{"onExitCodes": {"operator": "In", "values": [2, 3]}}, {"onExitCodes": {"containerName": "c", "operator": "NotIn", "values": [1]}},
         {"onPodConditions": [{"type": "DisruptionTarget"}]}]
# None is due more than once a year, so a scenario hardly ever sees a start that it has not triggered.
SCHEDULES = ["17 3 11 3 *", "17 3 11 7 *", "17 3 11 9 *", "17 3 11 11 *", "5,6 4 9 10 *", "0 0 30 2 *"]
YEAR = 366 * 86400


def some(random, **choices):
    """Each field is absent, or has one of its values."""
    return {field: random.choice(values) for field, values in choices.items() if random.random() < 0.3}


def job_spec(random):
    restart = random.choice(["Never", "Never", "Never", "OnFailure"])
    spec = {"template": template(image=random.choice(["app", "app", "app", "stuck", "unready", "bad", "exit0"]), restartPolicy=restart),
            **some(random, backoffLimit=[0, 1, 2], suspend=[True, False], activeDeadlineSeconds=[0, 3600, 3600, 3600],
                   ttlSecondsAfterFinished=[0, 3600], podReplacementPolicy=["Failed", "TerminatingOrFailed"])}
    actions = ["Ignore", "Count", "FailJob"]
    if random.random() < 0.5:
        completions = random.choice([1, 2, 3, 4])
        spec.update(completionMode="Indexed", completions=completions, parallelism=random.choice([1, 2, completions, completions]))
        spec.update(some(random, backoffLimitPerIndex=[0, 1], successPolicy=[{"rules": [rule]} for rule in (
            {"succeededCount": 1}, {"succeededIndexes": "0"}, {"succeededIndexes": f"0-{completions - 1}", "succeededCount": 2})]))
        if "successPolicy" in spec:  # pods that end by themselves would race with the policy
            spec["template"] = template(image=random.choice(["app", "stuck"]), restartPolicy=restart)
        if "backoffLimitPerIndex" in spec:
            spec.update(some(random, maxFailedIndexes=[0, 1]))
            actions.append("FailIndex")
    else:
        spec.update(some(random, completions=[0, 1, 2, 3]), parallelism=random.choice([0, 1, 1, 2, 2, 3]))
    if restart == "Never" and random.random() < 0.4:
        spec["podFailurePolicy"] = {"rules": [{"action": random.choice(actions), **rule} for rule in random.sample(RULES, 2)]}
        spec.pop("podReplacementPolicy", None)
    return spec


def pod_step(random):
    """Ends one pod that is still running, or changes its readiness."""
    target = random.choice(["Pod/*#0", "Pod/*#1", "Pod/*#-1", "Pod/*#-1"])
    change = random.choice([{"becomes": "succeeded"}, {"becomes": "succeeded"}, {"becomes": "failed", "code": random.choice([1, 2, 4])},
                            {"becomes": "failed"}, {"becomes": "evicted"}, {"becomes": "unready", "restarts": random.choice([0, 1, 2])}])
    return {"pod": target, **change}


def job_step(random, spec, may_pause):
    # Which of several equal pods goes is a tie, so a Job shrinks only to nothing or by index.
    changes = [{"suspend": True}, {"suspend": False}, {"parallelism": 0}, {"parallelism": 4}, {"activeDeadlineSeconds": 0},
               {"ttlSecondsAfterFinished": 0}, {"backoffLimit": 0}]
    if "completionMode" in spec:
        changes += [dict.fromkeys(["completions", "parallelism"], random.choice([1, 2, 4]))] * 2
    # A deleted pod that takes its time fails after a second, and its back-off would end between two steps.
    waits_for_end = "podFailurePolicy" in spec or spec.get("podReplacementPolicy") == "Failed"
    return random.choice([
        *[{"delete": "Pod/*#-1"}, {"evict": "Pod/*#0"}] * (waits_for_end or not (may_pause or "stuck" in str(spec))),
        *(pod_step(random) for _ in range(6)), *({"patch": "Job/a", "with": {"spec": random.choice(changes)}} for _ in range(4)),
        *[{"kubelets": random.choice(["pause", "resume"])}] * may_pause,
        {"patch": "Pod/*#0", "with": {"metadata": {"labels": {"batch.kubernetes.io/controller-uid": None}}}}])


def job_steps(random):
    spec = job_spec(random)
    spec.update(some(random, managedBy=["kubernetes.io/job-controller"] * 5 + ["example.com/other"]))
    job = {"kind": "Job", "name": "a", "spec": spec, **some(random, labels=[{}, {"app": "a"}], finalizers=[["example.com/hold"]])}
    may_pause = random.random() < 0.6
    return [{"create": job}, *(job_step(random, spec, may_pause) for _ in range(random.randint(4, 6)))], "Job/a"


def cron_steps(random):
    def fields():
        # With a limit of 0, Kubernetes sometimes reports the Job that it has just deleted as missing.
        limits = [0, 1, 1, 1, 1, 2]
        return some(random, concurrencyPolicy=["Allow", "Forbid", "Replace"], successfulJobsHistoryLimit=limits,
                    failedJobsHistoryLimit=limits, startingDeadlineSeconds=[0, 10, 2 * YEAR, 2 * YEAR], suspend=[True, False, False])

    def trigger(schedule):
        status = {"lastScheduleTime": f"$AGO({random.choice([1, 1, 2, 150]) * YEAR})"}
        return {"together": [{"patch": "CronJob/a", "with": {"spec": {"schedule": schedule}}},
                             {"patch": "CronJob/a", "subresource": "status", "with": {"status": status}}]}

    job = {"spec": {"template": template(restartPolicy="Never"), "backoffLimit": 0, **some(random, ttlSecondsAfterFinished=[3600])},
           **some(random, metadata=[{"labels": {"run": "a"}, "annotations": {"note": "a"}}])}
    spec = {"schedule": SCHEDULES[0], "jobTemplate": job, **fields(), **some(random, timeZone=["Asia/Kolkata", "Etc/UTC"])}
    unused = random.sample(SCHEDULES[1:], 5)  # Kubernetes 1.34 cannot record a start whose Job exists already
    steps = [{"create": {"kind": "CronJob", "name": "a", "spec": spec}}, trigger(SCHEDULES[0])]
    for schedule in unused[:random.randint(3, 5)]:
        steps.append(random.choice([
            *(trigger(schedule) for _ in range(3)), {"patch": "CronJob/a", "with": {"spec": fields()}},
            *({"pod": "Pod/*#-1", "becomes": end} for end in ("succeeded", "succeeded", "failed")), {"delete": "Job/*#0"},
            {"patch": "Job/*#0", "with": {"metadata": {"ownerReferences": None}}}]))
    return steps, "CronJob/a"


def generate(random):
    steps, target = random.choice([job_steps, job_steps, cron_steps])(random)
    if random.random() < 0.1:
        steps.insert(random.randint(2, len(steps)), {"restart": "controller-manager", "meanwhile": [pod_step(random)]})
    # Kubernetes syncs a Job a second after its pods change, so it is gone before it notices that terminating pods were orphaned.
    if random.random() < 0.25 and "stuck" not in str(steps):
        steps.append({"delete": target, "policy": random.choice(["Background", "Orphan"])})
    return {"steps": steps}
