"""Requests that exceed a limit, or come close to one. Each case is a name, a function that makes the Request, and a part of the answer."""
import dataclasses
import json

from shapes import (APPLY, CORE, INTEGER, JSON_PATCH, OPEN, STRATEGIC, STRING, array, change, create, create_pod, custom, define, field, limited_pod,
                    mapping, names, policy, protobuf, review_yaml, ruled, struct, template)

DEPTH, VALUES, BYTES, STEPS = "more than 990 levels of nesting", "more than 500000 values", "more than 3145728 bytes", "too expensive to validate"
MAPS = CORE + "/configmaps"
LARGE_PATTERN = "a{1000}" * 90


def wrapped(wrap, value, times):
    for _ in range(times):
        value = wrap(value)
    return value


def with_text(request, text):
    """Replaces the string "TEXT" in the body, for values that are too deep for Python's encoder."""
    return dataclasses.replace(request, body=json.dumps(request.body).replace('"TEXT"', text))


def nesting_patch():
    step = [{"op": "add", "path": "/y", "value": wrapped(lambda v: {"a": v}, {}, 100)}, {"op": "move", "from": "/x", "path": "/y" + "/a" * 100},
            {"op": "move", "from": "/y", "path": "/x"}]
    return change(MAPS, {}, [{"op": "add", "path": "/x", "value": {}}] + step * 3000, JSON_PATCH, 413)


def doubling_defaults():
    schema = wrapped(lambda s: struct({"a": array(s, default=[{}, {}])}), struct({}), 60)
    return custom(schema, {}, 413)


def repeated_merge_keys():
    patch = {"template": {"spec": {"containers": [{"name": "a", "env": [{"name": k}]} for k in names(20000)]}}}
    return change(CORE + "/podtemplates", template(), patch, STRATEGIC, 413)


def deep_rule():
    """A stored definition is compiled again by a thread that has a small stack."""
    schema = wrapped(lambda s: struct({"a": s}), ruled({**STRING, "maxLength": 9}, "(" * 240 + "self.matches('" + "(" * 190 + "a" + ")" * 190 + "')" + ")" * 240), 300)
    return custom(schema, wrapped(lambda v: {"a": v}, "b", 300), 422)


def deep_answer(accept, query):
    request = with_text(custom(OPEN, {"a": "TEXT"}, 201), "[" * 900 + "0," * 100000 + "0" + "]" * 900)
    return dataclasses.replace(request, accept=accept, path=request.path + query)


CASES = [
    ("JSON with many values", lambda: create(MAPS, {"x": [0] * 1500000}, 413), VALUES),
    ("deep JSON", lambda: with_text(create(MAPS, {"x": "TEXT"}, 400), "[" * 100000 + "]" * 100000), "exceeded max depth"),
    ("a deep custom resource", lambda: with_text(custom(OPEN, {"a": "TEXT"}, 413), "[" * 995 + "]" * 995), DEPTH),
    ("a deep answer, indented", lambda: deep_answer("application/json", "&pretty=true"), "0,0"),
    ("a deep answer in YAML", lambda: deep_answer("application/yaml", ""), "0, 0"),
    ("300,000 empty containers", lambda: create_pod(400, containers=[{}] * 300000), "more than 100000 nested objects"),
    ("99,000 empty containers", lambda: create_pod(413, containers=[{}] * 99000), BYTES),
    ("20,000 empty containers", lambda: create_pod(422, containers=[{}] * 20000), "Required value"),
    ("apply with many values", lambda: change(MAPS, {}, {"x": [0] * 1500000}, APPLY, 413), VALUES),
    ("apply of empty containers", lambda: change(CORE + "/podtemplates", template(), {**template(), "template": {"spec": {"containers": [{}] * 300000}}}, APPLY, None), "Failure"),
    ("apply with many mistakes", lambda: custom(mapping(array(struct({}))), {}, None, {"x" * 1000000: [1] * 100000}, APPLY), "Failure"),
    ("long unknown fields", lambda: custom(mapping(struct({})), {"x" * 1000000: dict.fromkeys(names(100000), 1)}, 201), ""),
    ("long invalid values", lambda: create(MAPS, {"metadata": {"labels": {"<" * 1000000: "<" * 1000000}}}, 422), "Invalid value"),
    ("a long label that is matched often", lambda: create_pod(422, None, {"labels": {"a": "x" * 1000000}}, topologySpreadConstraints=[
        {"labelSelector": {}, "matchLabelKeys": ["a"] * 50000}]), "no more than 63"),
    ("YAML open brackets", lambda: review_yaml("x: " + "[" * 3000000, 400), DEPTH),
    ("YAML deep inside brackets", lambda: review_yaml("x: " + "[" * 900 + "a," * 1000000, 400), "deep inside brackets"),
    ("YAML with many values", lambda: review_yaml("x: [" + "a," * 1500000 + "]", 400), VALUES),
    ("YAML with many anchors", lambda: review_yaml("x: [" + "".join(f"&{i:x} a," for i in range(200000)) + "a," * 400000 + "]", 400), VALUES),
    ("YAML aliases of a long string", lambda: review_yaml(f"x: &a {'x' * 500000}\ny: [{'*a,' * 2000}]", 400), BYTES),
    ("YAML aliases of aliases", lambda: review_yaml("a0: &a0 []\n" + "".join(f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n" for i in range(60)), 400), VALUES),
    ("YAML aliases that nest", lambda: review_yaml("a0: &a0 []\n" + "".join(f"a{i + 1}: &a{i + 1} {'[' * 99}*a{i}{']' * 99}\n" for i in range(60)), 400), DEPTH),
    ("protobuf with many values", lambda: protobuf("Pod", field(2, field(2, b"") * 1500000), 413), VALUES),
    ("a JSON patch that nests", nesting_patch, DEPTH),
    ("a JSON patch that doubles", lambda: custom(OPEN, {"a": []}, 422, [{"op": "copy", "from": "/spec/a", "path": "/spec/a/-"}] * 60, JSON_PATCH), "rejected"),
    ("a JSON patch that jumps around", lambda: custom(array(INTEGER), [0] * 100000, 413, [{"op": "test", "path": f"/spec/{30000 + i % 2 * 40000}", "value": 0}
                                                                                          for i in range(10000)], JSON_PATCH), "array elements"),
    ("a strategic patch that repeats a merge key", repeated_merge_keys, "repeats the merge keys"),
    ("a long default in many items", lambda: custom(array(struct({"a": {**STRING, "default": "x" * 100000}})), [{}] * 100000, 413), BYTES),
    ("a LimitRange's defaults in many containers", lambda: limited_pod(413, 2000, 500, "max"), BYTES),
    ("defaults that double", doubling_defaults, VALUES),
    ("many alternatives for many items", lambda: custom(array({**STRING, "allOf": [{"maxLength": 5}] * 5000}), ["a"] * 50000, 422), STEPS),
    ("a slow pattern", lambda: custom({**STRING, "pattern": "(a?){1000}b"}, "a" * 1000000, 422), STEPS),
    ("many large patterns", lambda: define(struct(dict.fromkeys(names(3000), {**STRING, "pattern": LARGE_PATTERN})), 422), STEPS),
    ("a long property name", lambda: define(ruled(struct({"x" * 500000: struct(dict.fromkeys(names(20000), struct({})))}), "true"), 201), ""),
    ("a deep schema with a deep rule", deep_rule, "failed rule"),
    ("CEL types that double", lambda: policy(422, ["size([1]" + ".map(x,{x:x})" * 60 + ") > 0"]), "too complex"),
    ("many CEL types that double", lambda: define(ruled(STRING, *["size([1]" + ".map(x,{x:x})" * 30 + ") > 0"] * 5000), 422), "too complex"),
    ("CEL with large patterns", lambda: policy(422, [" && ".join([f"''.matches('{LARGE_PATTERN}')"] * 140)] * 30), "too large"),
    ("CEL values that double", lambda: custom(ruled(STRING, "[[1]]{0} == [[1]]{0}".format(".map(x,dyn([x,x]))" * 60)), "a", 422), "cost limit exceeded"),
    ("CEL that formats such a value", lambda: custom(ruled(STRING, "'%s'.format([self]{}).size() > 0".format(".map(x,dyn([x,x]))" * 60)), "a" * 100000, 422), "cost limit exceeded"),
    ("CEL with a slow pattern", lambda: custom(ruled(STRING, "self.matches('(a?){1000}b')"), "a" * 1000000, 422), "cost limit exceeded"),
]
