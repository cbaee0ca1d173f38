"""Reads apiserver/schema/*.schema, whose format is in apiserver/schema/format.md."""
import re
import shlex
from dataclasses import dataclass, field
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


def read_types() -> dict[str, Type]:
    """By keys such as "apps/v1.Deployment". Types that a version only inherits are left out."""
    types: dict[str, Type] = {}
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
    return types
