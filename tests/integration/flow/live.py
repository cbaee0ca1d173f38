"""live.py [NAME...]: runs cases in the sandbox, checks what `kubectl flow` says, and follows its advice.

A broken case is asked until its cause is named. A healthy one is asked once, when it has settled.
RECORD=1 gives every case a minute, saves its recording, and asks it once. SHOW=1 prints every answer.
"""
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import advice
import cluster
from cases import Results, ask, is_right, select
from manifests import HEALTHY
from record import record

AT_ONCE = 30
SETTLE_SECONDS = 25
RECORD_SECONDS = 60


def judge(case):
    answers = {question: ask(case, question) for question in case.questions}
    text = "".join(f"$ kubectl flow {question}\n{answer}" for question, answer in answers.items())
    cluster.require(all(is_right(case, *pair) for pair in answers.items()), text)
    return text


def diagnose(case):
    if os.environ.get("RECORD"):
        time.sleep(RECORD_SECONDS)
        record(case)
    elif case.expected is HEALTHY:
        cluster.eventually(lambda: cluster.require_started(case))
        time.sleep(SETTLE_SECONDS)
    else:
        return cluster.eventually(lambda: judge(case))
    return judge(case)


def check(case):
    """Returns the arguments for each result."""
    results, what = [], f"{case.subject}/{case.name}: {case.truth}"
    try:
        cluster.start(case)
        results.append((True, what, diagnose(case)))
        what = f"{case.subject}/{case.name}: the advice repairs it"
        if case.expected is not HEALTHY and not case.also and advice.follow(case):
            advice.check_repair(case)
            results.append((True, what))
    except cluster.Failure as failure:
        results.append((False, what, str(failure)))
    finally:
        cluster.stop(case)
    return results


def main():
    # With cgroups v1, each kubectl weighs as much as all pods together. On a busy machine, so many
    # of them would leave a BestEffort pod too little processor time to start Node.js.
    os.nice(15)
    results = Results()
    with ThreadPoolExecutor(AT_ONCE) as pool:
        for of_case in pool.map(check, select(sys.argv[1:])):
            for result in of_case:
                results.add(*result)
    results.finish()


if __name__ == "__main__":
    main()
