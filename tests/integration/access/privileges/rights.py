"""Compares roles, bindings and certificates with those of Kubernetes and kubeadm.

    rights.py roles            reads a List of roles and bindings, and prints one line for each right
    rights.py certificates     reads `tail -vn+1 *.crt`, and prints one line for each property of a certificate
    rights.py compare KIND...  reads such lines, and prints where those of these kinds disagree with the reference

The reference is kubernetes.txt, which tests/conformance/privileges records, and the text blocks of
docs/reference/privileges.md, which give the reasons for all that Skiff has in addition. A line is
"KIND NAME TARGET ITEM,ITEM...", and stands for one fact per item."""
import fnmatch
import json
import re
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

HERE = Path(__file__).parent
REASONS = HERE.parents[3] / "docs/reference/privileges.md"


def facts_of_role(role):
    if "aggregationRule" in role:  # a controller copies its rules from the roles with these labels
        for selector in role["aggregationRule"]["clusterRoleSelectors"]:
            yield from (("aggregates", label) for label in selector["matchLabels"])
    yield from (("label", label) for label in role["metadata"].get("labels", {}) if "/aggregate-to-" in label)
    for rule in [] if "aggregationRule" in role else role.get("rules") or []:
        targets = rule.get("nonResourceURLs") or [f"{group or 'core'}:{resource}:{name}" for group in rule["apiGroups"]
                                                  for resource in rule["resources"] for name in rule.get("resourceNames") or ["*"]]
        yield from ((target.removesuffix(":*") if target[0] != "/" else target, verb) for target in targets for verb in rule["verbs"])


def name_of(thing):
    return "/".join(filter(None, (thing.get("namespace"), thing["name"])))


def facts_of_objects(objects):
    """Bindings are described by what they bind and where, because their own names grant nothing."""
    for thing in objects:
        if "roleRef" not in thing:
            yield from (("role", name_of(thing["metadata"]), *fact) for fact in facts_of_role(thing))
            continue
        scope, role = thing["metadata"].get("namespace"), thing["roleRef"]
        name = f"{scope}/{role['name']}" if role["kind"] == "Role" else role["name"] + (f"@{scope}" if scope else "")
        yield from (("binding", name, subject["kind"], name_of(subject)) for subject in thing.get("subjects") or [])


def facts_of_certificates(text):
    for name, pem in re.findall(r"^==> (?:\S*/)?(\S+)\.crt <==\n(.*?END CERTIFICATE-----)", text, re.M | re.S):
        shown = subprocess.run("openssl x509 -noout -subject -nameopt multiline -ext basicConstraints,extendedKeyUsage".split(),
                               input=pem, capture_output=True, text=True, check=True).stdout
        usages = [usage.lower() for usage in re.findall(r"TLS Web (\w+) Authentication", shown)]
        usages = ["ca"] if "CA:TRUE" in shown else usages or ["any"]
        yield from (("certificate", name, "usage", usage) for usage in usages)
        if {"client", "any"} & set(usages):  # elsewhere the subject is not an identity
            yield from (("certificate", name, "user", user) for user in re.findall(r"commonName += (.*)", shown))
            yield from (("certificate", name, "group", group) for group in re.findall(r"organizationName += (.*)", shown))


def to_lines(facts):
    items = defaultdict(set)
    for *head, item in facts:
        items[" ".join(head)].add(item)
    return [f"{head} {','.join(sorted(items[head]))}" for head in sorted(items)]


def expand_braces(line):
    found = re.search(r"\{(.*?)\}", line)
    return [rest for word in found[1].split(",") for rest in expand_braces(line.replace(found[0], word, 1))] if found else [line]


def from_lines(lines, kinds):
    rows = [expanded.split() for line in lines for expanded in expand_braces(line)]
    return {(*row[:3], item) for row in rows if row and row[0] in kinds for item in row[3].split(",")}


def not_covered(facts, others):
    """The facts that no other one includes, with RBAC's wildcards and resourceNames."""
    by_name = defaultdict(list)
    for kind, name, target, item in others:
        by_name[kind, name].append((target, item))
    return {(kind, name, target, item) for kind, name, target, item in facts
            if not any(other_item in (item, "*") and (fnmatch.fnmatchcase(target, other) or target.startswith(other + ":"))
                       for other, other_item in by_name[kind, name])}


def compare(lines, kinds):
    own, recorded = from_lines(lines, kinds), from_lines((HERE / "kubernetes.txt").read_text().splitlines(), kinds)
    explained = from_lines("".join(re.findall(r"^```text\n(.*?)^```", REASONS.read_text(), re.M | re.S)).splitlines(), kinds)
    # A controller's role needs no second reason for being bound to that controller's account.
    surplus = {(kind, name, target, item) for kind, name, target, item in not_covered(own, recorded)
               if (target, name) != ("ServiceAccount", "system:controller:" + item.removeprefix("kube-system/"))}
    # Kubernetes' own components must work with the default roles.
    defaults = {fact for fact in recorded if fact[0] == "role" and not re.search("kubeadm:|/kube-proxy$", fact[1])}
    for label, facts in (("without a reason", surplus - explained), ("a reason for nothing", explained - surplus),
                         ("missing", not_covered(defaults, own))):
        yield from (f"{label}: {line}" for line in to_lines(facts))


def main(command, *kinds):
    if command == "compare":
        lines = compare(sys.stdin, kinds)
    elif command == "roles":
        lines = to_lines(facts_of_objects(json.load(sys.stdin)["items"]))
    else:
        lines = to_lines(facts_of_certificates(sys.stdin.read()))
    for line in lines:
        print(line)


main(*sys.argv[1:])
