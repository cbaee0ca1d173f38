"""replay.py [NAME...]: diagnoses the recordings, and compares the answers with the expected findings. UPDATE=1 rewrites those."""
import difflib
import gzip
import json
import os
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from cases import Results, ask, is_right, select


def describe_data(answer):
    """Returns what only the JSON shows, and whether the rules for evidence hold."""
    document = json.loads(answer)
    result = document.get("diagnosis", document)
    lines, is_sound = "", True
    for finding in result["findings"] + result["hints"]:
        evidence = finding.get("evidence", [])
        grounds = sorted({item["type"] for item in evidence if item["role"] == "cause"})
        lines += f"= {finding['state']} {finding['cause']} {finding.get('reason', '-')}: {finding['certainty']} from {', '.join(grounds) or 'context'}\n"
        is_sound &= finding["state"] == "working" or bool(evidence)
        is_sound &= finding["certainty"] == "verified" or finding.get("adviceCertainty") != "checked"
        is_sound &= finding["certainty"] != "verified" or (bool(grounds) and "log" not in grounds)
    return lines, is_sound


def ask_and_save(case, question, recording):
    """The older recordings have whole objects, as a cluster has. Also returns the JSON answer from the reduced file that --save writes."""
    with tempfile.TemporaryDirectory() as directory:
        answer = ask(case, question, "--load=-", f"--save={directory}/saved", stdin=recording)
        return answer, ask(case, question, f"--load={directory}/saved", "-ojson")


def replay(case):
    recording = gzip.decompress(case.recording.read_bytes()).decode()
    right, text = True, ""
    for question in case.questions:
        answer, from_saved = ask_and_save(case, question, recording)
        data, is_sound = describe_data(ask(case, question, "--load=-", "-ojson", stdin=recording))
        right &= is_sound and is_right(case, question, answer)
        reduced, _ = describe_data(from_saved)
        if reduced != data:
            return False, f"{answer}{data}After --save and --load:\n{reduced}"
        text += f"$ kubectl flow {question}".strip() + f"\n{answer.strip()}\n{data}"
    if right and os.environ.get("UPDATE"):
        case.findings.write_text(text)
    expected = case.findings.read_text() if case.findings.exists() else ""
    if right and text != expected:
        return False, "".join(difflib.unified_diff(expected.splitlines(True), text.splitlines(True), "expected", "found"))
    return right, text


def main():
    cases, results = select(sys.argv[1:]), Results()
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for case, (right, output) in zip(cases, pool.map(replay, cases)):
            results.add(right, f"{case.subject}/{case.name}: {case.truth}", output)
    results.finish()


if __name__ == "__main__":
    main()
