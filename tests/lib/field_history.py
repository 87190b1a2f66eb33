"""What the schema files say about the releases of their fields (object/model/schema/README.md)."""

import functools
import glob
import os
from dataclasses import dataclass

from cluster import ROOT


@dataclass(frozen=True)
class Field:
    type_name: str
    name: str
    since: int  # the first minor release that has the field
    on: int  # the first that keeps it by default
    gates: tuple[str, ...]
    is_alpha: bool


@functools.cache
def fields() -> list[Field]:
    """The fields that some release lacks, or drops by default."""
    found, type_name = [], ""
    for path in sorted(glob.glob(os.path.join(ROOT, "object", "model", "schema", "definitions", "*.schema"))):
        with open(path, encoding="utf-8") as file:
            lines = [line.partition(" : ")[0] for line in file]
        for line in lines:
            words = line.split()
            if line.startswith("type "):
                type_name = words[1]
            elif line.startswith("  ") and words:
                values = dict(word.partition("=")[::2] for word in words[2:])
                if "since" in values or "alpha" in values:
                    found.append(Field(type_name, words[0].rstrip("!"), int(values.get("since", 0)), int(values.get("on", 0)),
                                       tuple(filter(None, values.get("gate", "").split(","))), "alpha" in values))
    return found


def gates_to_enable(minor: int) -> set[str]:
    """With them, that release keeps every field that it has and that Pintle's release keeps by default."""
    return {gate for field in fields() if field.since <= minor < field.on for gate in field.gates}


def dropped_by(minor: int) -> list[Field]:
    """What that release drops even with those gates."""
    return [field for field in fields() if field.is_alpha or field.since > minor]
