"""Reads the API types of one Go package of Kubernetes, and states them as a schema file would."""
import re
from pathlib import Path

from schema_files import Field

SCALARS = {"Time": "time", "MicroTime": "microtime", "Duration": "duration", "Quantity": "quantity", "IntOrString": "intorstring",
           "RawExtension": "raw", "FieldsV1": "fieldsv1", "JSON": "any", "ExtraValue": "[]string", "Verbs": "[]string", "AttestationValue": "[]string",
           "JSONSchemaPropsOrArray": "jsonschemaorarray", "JSONSchemaPropsOrBool": "jsonschemaorbool",
           "JSONSchemaPropsOrStringArray": "jsonschemaorstrings"}
GO_FIELD = re.compile(r"((?:^\t//.*\n)*)^\t([\w.]+)(?: +(\S+))? +`(.*?)`", re.M)
PROTO_FIELD = re.compile(r"^  (optional |repeated |map<string, )([\w.]+)>? (\w+) = (\d+);", re.M)


def read_messages(proto: str) -> dict[str, dict[int, str]]:
    """The type of each field, by message and number."""
    messages: dict[str, dict[int, str]] = {}
    for name, body in re.findall(r"^message (\w+) \{\n(.*?)^\}", proto, re.M | re.S):
        messages[name] = {}
        for shape, long_name, _, number in PROTO_FIELD.findall(body):
            short = long_name.split(".")[-1]
            messages[name][int(number)] = {"o": "%s", "r": "[]%s", "m": "map<%s>"}[shape[0]] % SCALARS.get(short, short)
    return messages


def read_attributes(comment: str, go_type: str, tags: dict[str, str]) -> dict[str, str]:
    def marker(name: str) -> str:
        return ",".join(re.findall(rf"// \+{name} ?= ?(\S+)", comment))

    attributes = {"list": marker("listType"), "keys": marker("listMapKey"), "patch": tags.get("patchStrategy", ""),
                  "key": tags.get("patchMergeKey", ""), "gate": marker("featureGate")}
    attributes = {name: value for name, value in attributes.items() if value}
    optional = re.search(r"// \+optional\b", comment) or "omitempty" in tags["json"]
    if re.search(r"// \+required\b", comment) or not optional:
        attributes["required"] = ""
    if go_type.startswith("*"):
        attributes["pointer"] = ""
    if not tags["json"].split(",")[0]:
        attributes = {"inline": ""}
    return attributes


def read_enums(source: str) -> dict[str, str]:
    """The published values of each named string type; "" if it is not marked as an enum."""
    enums = {}
    for comment, name in re.findall(r"((?:^//.*\n)*)^type (\w+) string", source, re.M):
        values = re.findall(rf'^(?:\t|const )\w+ +(?:{name} += |= {name}\()"(.*?)"', source, re.M) if re.search(r"\+(k8s:)?enum", comment) else []
        if not re.search(rf"= {name}\(\w", source):  # a value from another package
            enums[name] = ",".join(sorted(set(values)))
    return enums


def read_package(directory: Path) -> dict[str, list[Field]]:
    messages = read_messages((directory / "generated.proto").read_text())
    source = "\n".join(file.read_text() for file in sorted(directory.glob("*.go")) if not re.search("generated|_test", file.name))
    enums = read_enums(source)
    types: dict[str, list[Field]] = {}
    for name, body in re.findall(r"^type (\w+) struct \{\n(.*?)^\}", source, re.M | re.S):
        if name not in messages or name in SCALARS:
            continue
        types[name] = []
        for comment, go_name, go_type, text in GO_FIELD.findall(body):
            tags = {"json": go_name} | dict(re.findall(r'(\w+):"(.*?)"', text))
            number = int((re.findall(r",(\d+)", tags.get("protobuf", "")) or [0])[0])
            if number in messages[name]:
                attributes = read_attributes(comment, go_type, tags)
                if (element := re.split(r"[]*]", go_type)[-1]) in enums:
                    attributes["published"] = enums[element]
                types[name].append(Field(tags["json"].split(",")[0] or go_name, number, messages[name][number], attributes))
    return types
