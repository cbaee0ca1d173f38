"""Reads apiserver/schema/*.schema, whose format is in apiserver/schema/format.md."""
import re
import shlex
from dataclasses import dataclass, field, replace
from pathlib import Path

DIRECTORY = Path(__file__).parents[2] / "apiserver/schema"


def in_releases(minor: int, releases: str) -> bool:
    """releases: "1.35-1.36", "1.35-", "-1.36", or "" for all."""
    first, _, last = releases.replace("1.", "").partition("-")
    return int(first or 0) <= minor <= int(last or minor)


@dataclass
class Field:
    name: str
    number: int
    type: str
    attributes: dict[str, str]

    def exists_in(self, minor: int) -> bool:
        return in_releases(minor, f"{self.attributes.get('since', '')}-{self.attributes.get('until', '')}")

    def published_in(self, minor: int) -> str:
        values = (value.partition("@") for value in self.attributes.get("published", self.attributes.get("enum", "")).split(","))
        return ",".join(sorted(value for value, _, since in values if in_releases(minor, f"{since}-")))

    def is_required_in(self, minor: int) -> bool:
        if "required-in" in self.attributes:
            return self.attributes["required-in"] != "none" and in_releases(minor, self.attributes["required-in"])
        return "required" in self.attributes


@dataclass
class Type:
    group: str
    version: str
    package: str
    name: str
    is_kind: bool
    fields: list[Field] = field(default_factory=list)

    def target(self, member: Field) -> str:
        """The key of the type of a field's values. No type has that of a scalar."""
        name = re.sub(r"\[\]|map<|>", "", member.type)
        return name if "/" in name else f"{self.group}/{self.version}.{name}"


def inherit(types: dict[str, Type], head: dict[str, str], name: str, seen: set[str]) -> None:
    own, base = (f"{head['group']}/{head[version]}.{name}" for version in ("version", "inherit"))
    if name in seen or not types.keys() & {own, base}:
        return
    seen.add(name)
    heir = types.get(own) or types.setdefault(own, replace(types[base], version=head["version"], package=head["package"]))
    for member in heir.fields:
        inherit(types, head, heir.target(member).removeprefix(f"{heir.group}/{heir.version}."), seen)


def read_types() -> dict[str, Type]:
    """By keys such as "apps/v1.Deployment"."""
    types: dict[str, Type] = {}
    inherited: list[tuple[dict[str, str], str]] = []
    for file in sorted(DIRECTORY.glob("*.schema")):
        head: dict[str, str] = {}
        fields: list[Field] = []
        for line in file.read_text().splitlines():
            words = [] if line.lstrip().startswith("#") else shlex.split(line.split(" -- ")[0])
            if words and line[0] == " ":
                fields.append(Field(words[0], int(words[1]), words[2], {w.partition("=")[0]: w.partition("=")[2] for w in words[3:]}))
            elif words and words[0] in ("kind", "type"):
                new = Type(head["group"], head["version"], head["package"], words[1], words[0] == "kind")
                types[f"{new.group}/{new.version}.{new.name}"] = new
                fields = new.fields
            elif words:
                head[words[0]] = words[1]
                inherited += [(head, f"{kind}List") for kind in words[2:]]
    for head, name in inherited:
        inherit(types, head, name, set())
    return types
