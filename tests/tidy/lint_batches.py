"""Groups the linter's files, since most of its time goes into the headers that every run parses again.

  lint_batches.py BUILD_DIRECTORY <FILES

Prints one batch on each line, the largest first. A batch consists of units, with a "+" between two. A unit is those of the
files that the build compiles together."""

import json
import re
import sys
from pathlib import Path

# A larger batch saves little more, and an edit repeats all of it.
MAX_FILES = 50


def namespaces_of(text):
    """Each with a final "::". A program's entry point is in the global one, which is the empty string."""
    named = {name + "::" for name in re.findall(r"^namespace ([\w:]+) \{", text, re.M)}
    return {""} if not named or re.search(r"^(int main\(|extern \"C\")", text, re.M) else named


def may_join(ours, theirs):
    """Private names are unique only within a unit, so neither may see the other's."""
    return not any(a.startswith(b) or b.startswith(a) for a in ours for b in theirs)


def batches_of(units, read):
    """`read` returns the text of a file. Tests, whose compiler flags differ, are not joined with the product."""
    batches = []
    for unit in sorted(units, key=len, reverse=True):
        namespaces = set().union(*(namespaces_of(read(path)) for path in unit))
        for batch, taken in batches:
            is_same_kind = batch[0][0].startswith("tests/unit/") == unit[0].startswith("tests/unit/")
            if is_same_kind and sum(map(len, batch)) + len(unit) <= MAX_FILES and may_join(namespaces, taken):
                batch.append(unit)
                taken.update(namespaces)
                break
        else:
            batches.append(([unit], namespaces))
    return [batch for batch, _ in batches]


def main(build):
    files = set(sys.stdin.read().split())
    units = [unit for line in Path(build, "units.txt").read_text().splitlines()
             if (unit := [path for path in line.split() if path in files])]
    units += [[path] for path in sorted(files.difference(*units))]
    commands = json.loads(Path(build, "compile_commands.json").read_text())
    flags = {entry["file"]: ("/generated" in entry["command"], entry["command"].count(" -")) for entry in commands}
    for batch in batches_of(units, lambda path: Path(path).read_text()):
        # The first file's compile command serves the whole batch, so it must be the one with the most dependencies,
        # above all the generated headers.
        batch.sort(key=lambda unit: flags.get(str(Path(unit[0]).resolve()), (False, 0)), reverse=True)
        print(" + ".join(map(" ".join, batch)))


if __name__ == "__main__":
    main(*sys.argv[1:])
