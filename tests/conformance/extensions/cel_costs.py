#!/usr/bin/env python3
"""cel_costs.py OURS THEIRS PKI [SEED [COUNT]]: compares the cost estimates of two apiservers for seeded CEL rules.

A server shows an estimate with six digits only if it is between 1 and 1.5 times the limit. So each rule is placed on the items of a list
whose maxItems, by which the estimate is multiplied, brings ours into that range. Prints each difference and "N passed, M failed"."""
import random
import re
import sys

from compare import CRDS, Server
from rules import definition


def text(length):
    return {"type": "string", "maxLength": length}


def array(items, count):
    return {"type": "array", "maxItems": count, "items": items}


def mapping(values, count):
    return {"type": "object", "maxProperties": count, "additionalProperties": values}


ITEM = {"type": "object", "properties": {"name": text(17), "tags": array(text(9), 6), "port": {"type": "integer"}, "env": mapping(text(40), 3)}}
OBJECT = {"type": "object", "properties": {
    "s": text(30), "namespace": text(12), "n": {"type": "integer"}, "l": array(text(21), 7), "m": mapping(text(50), 5), "items": array(ITEM, 4),
    "numbers": array({"type": "integer"}, 11), "either": {"x-kubernetes-int-or-string": True}, "color": {"type": "string", "enum": ["red", "yellow"]},
    "data": {"type": "string", "format": "byte", "maxLength": 100}, "when": {"type": "string", "format": "date-time"}, "item": ITEM}}
# What `self` may be: its schema, and expressions by their type. B: bool, I: int, S: string, L: list of strings, N: list of ints, M: map of
# strings, O: an ITEM, P: a list of them.
ROOTS = [
    (OBJECT, {"S": ["self.s", "self.color", "self.__namespace__", "self.namespace", "string(self.data)", "string(self.either)"], "I": ["self.n"], "L": ["self.l"],
              "M": ["self.m"], "N": ["self.numbers"], "O": ["self.item"], "P": ["self.items"],
              "B": ["has(self.s)", "type(self.either) == int", "self.either == 'a'", "self.when < timestamp('2030-01-01T00:00:00Z')", "self.?s.orValue('') == 'a'",
                    "self.?item.name.hasValue()", "self.?l.optMap(v, v.size()).orValue(0) > 1", "self.data.size() > 1"]}),
    (text(60), {"S": ["self"]}),
    (array(text(25), 9), {"L": ["self"]}),
    (mapping(text(33), 8), {"M": ["self"]}),
    (array(ITEM, 5), {"P": ["self"], "O": ["self[0]"]}),
]
CONSTANTS = {"B": ["true"], "I": ["3"], "S": ["'abc'", "''", "'a longer constant text'"], "L": ["['a', 'bcd']"], "N": ["[1, 2, 3]"], "M": ["{'a': 'b'}"]}
# <T> is an expression of type T. $T declares a variable of type T for the rest of the form. The list extensions (sort, slice, ...) are left
# out: kube-apiserver 1.34 runs them in stored rules, but does not accept them in new ones.
FORMS = {
    "B": """<B> && <B>; <B> || <B>; !<B>; <S> == <S>; <S> != <S>; <S> < <S>; <I> > <I>; <I> == <I>; <L> == <L>; <M> == <M>; <O> == <O>; <S> in <L>; <S> in <M>;
        <S>.contains(<S>); <S>.startsWith(<S>); <S>.endsWith(<S>); <S>.matches('^[a-z]+$'); matches(<S>, '^[a-z]+$'); <L>.all($S, <B>); <L>.exists($S, <B>);
        <L>.exists_one($S, <B>); <M>.all($S, <B>); <N>.all($I, <B>); <P>.all($O, <B>); <P>.exists($O, <B>); <L>.all($I, $S, <B>); <M>.exists($S, $S, <B>);
        <L>.isSorted(); <N>.isSorted(); sets.contains(<L>, <L>); sets.intersects(<L>, <L>); sets.equivalent(<N>, <N>); isURL(<S>); isIP(<S>); isCIDR(<S>);
        isQuantity(<S>); isSemver(<S>); ip.isCanonical(<S>); ip(<S>) == ip(<S>); url(<S>) == url(<S>); quantity(<S>) == quantity(<S>); ip(<S>).isLoopback();
        quantity(<S>).isLessThan(quantity(<S>)); cidr(<S>).containsIP(<S>); cidr(<S>).containsCIDR(cidr(<S>)); semver(<S>) == semver(<S>);
        format.dns1123Label().validate(<S>).hasValue(); has(<O>.name); <M>[?<S>].hasValue(); optional.of(<S>) == optional.of(<S>); bytes(<S>) == bytes(<S>);
        dyn(<S>) == <S>; dyn(<L>).all($S, <B>); (<B> ? <B> : <B>); duration(<S>) > duration('1s'); ip(<S>) != ip(<S>)""",
    "I": "size(<S>); <L>.size(); <M>.size(); <I> + <I>; <N>.sum(); <N>.max(); <N>[<I>]; <S>.indexOf(<S>); <L>.indexOf(<S>); <L>.lastIndexOf(<S>); int(<S>); <O>.port",
    "S": """<S> + <S>; (<B> ? <S> : <S>); <L>[<I>]; <M>[<S>]; <M>.key; <O>.name; <S>.lowerAscii(); <S>.trim(); <S>.substring(1); <S>.replace(<S>, <S>);
        <L>.join(); <L>.join(<S>); <S>.find('[0-9]+'); <L>.min(); string(<I>); string(<S>); <S>.charAt(1); strings.quote(<S>); '%s'.format([<S>]);
        url(<S>).getHost(); <L>[?0].orValue(<S>)""",
    "L": """<L> + <L>; (<B> ? <L> : <L>); (<B> ? <L> : []); [<S>, <S>]; <S>.split('.'); <S>.split(<S>, 3); <S>.split('/', -1); <S>.findAll('[a-z]'); <L>.map($S, <S>); <L>.filter($S, <B>);
        <L>.map($S, <B>, <S>); <M>.map($S, <S>); <P>.map($O, <S>); <O>.tags; <L>.transformList($I, $S, <S>); [<L>][0]""",
    "N": "[<I>, <I>]; <L>.map($S, <I>); <N>.filter($I, <B>); <N> + <N>",
    "M": "{<S>: <S>}; (<B> ? <M> : {}); <O>.env; <M>.transformMap($S, $S, <S>)",
    "O": "<P>[<I>]",
    "P": "<P>.filter($O, <B>); <P> + <P>; [<O>]",
}
FORMS = {kind: [form.strip() for form in forms.split(";")] for kind, forms in FORMS.items()}
KNOWN = [(text(253), "self.split('.').all(q, q.matches('^[a-z]+$'))"), (text(2000), "self.split('.').all(q, q.matches('^[a-z]+$'))"),
         (OBJECT, "(has(self.l) ? self.l : []).all(p, p.contains('/'))"), (OBJECT, "self.items.all(i, i.tags.all(t, t != i.name))")]
BATCH = 25


def expression(r, kind, depth, given):
    if depth <= 0 or r.random() < 0.15:
        return r.choice(given[kind] if kind in given and (kind not in CONSTANTS or r.random() < 0.85) else CONSTANTS[kind])
    form = r.choice([f for f in FORMS[kind] if "P" in given or not re.search("<[OP]>", f)])
    given = dict(given)

    def expand(match):
        if match[1]:
            inner = expression(r, match[1], depth - r.choice([1, 1, 2]), given)
            return f"({inner})" if match[1] in "BIS" or " + " in inner else inner
        name = f"v{depth}x{match.start()}"
        given[match[2]] = [name] * 3 + given.get(match[2], [])[:3]
        return name
    return re.sub(r"<([A-Z])>|\$([A-Z])", expand, form)


def verdicts(server, cases, counts):
    """For each case: the factor by which it exceeds the limit, "does not compile", or None."""
    properties = {f"c{i}": array({**schema, "x-kubernetes-validations": [{"rule": rule}]}, count) for i, ((schema, rule), count) in enumerate(zip(cases, counts))}
    status, answer = server.ask("POST", CRDS + "?dryRun=All", definition("cost", properties, {"rule": "true"}))
    assert status in (201, 422), answer
    found = [None] * len(cases)
    for cause in answer.get("details", {}).get("causes", []):
        case = re.search(r"properties\[c(\d+)\]", cause["field"])
        factor = re.search(r"estimated rule cost exceeds budget by factor of (.*?)x", cause["message"])
        if case and "contributed to" not in cause["message"]:
            found[int(case[1])] = factor[1] if factor else "does not compile"
    return found


def counts_near_limit(server, cases):
    counts = [1] * len(cases)
    for _ in range(6):
        for i, factor in enumerate(verdicts(server, cases, counts)):
            if factor is None:
                counts[i] *= 50
            elif factor[0].isdigit():
                counts[i] = max(1, round(counts[i] * 1.25 / float(factor)))
    return counts


def main():
    if len(sys.argv) < 4:
        print(__doc__)
        return sys.argv[1:] != ["--help"]
    ours, theirs = (Server(url, sys.argv[3]) for url in sys.argv[1:3])
    r = random.Random(int(sys.argv[4]) if sys.argv[4:] else 1)
    cases = list(KNOWN)
    for _ in range(int(sys.argv[5]) if sys.argv[5:] else 2000):
        schema, given = r.choice(ROOTS)
        cases.append((schema, expression(r, "B", r.randint(1, 5), given)))
    failed = exact = 0
    for start in range(0, len(cases), BATCH):
        batch = cases[start:start + BATCH]
        counts = counts_near_limit(ours, batch)
        for (schema, rule), count, our, their in zip(batch, counts, verdicts(ours, batch, counts), verdicts(theirs, batch, counts)):
            exact += bool(re.fullmatch(r"1\.\d{6}", their or ""))
            if our != their:
                failed += 1
                print(f"  FAIL  {rule}  (on {schema['type']}, {count} times) ours: {our}, theirs: {their}")
    print(f"{exact} of {len(cases)} estimates were compared to six digits")
    failed += exact < len(cases) / 3
    print(f"{len(cases) - failed} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
