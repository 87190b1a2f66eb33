#!/usr/bin/env python3
"""Copies the documentation, and the files that it tells operators to use, as they are installed.

  deploy/install/documentation.py DIR    writes doc/pintle/ and pintle/ to DIR, which stands for /usr/share

Links are rewritten to the installed paths. A link to a file that is only in the source tree becomes text that names the file.
cmake --install calls it (cmake/Install.cmake).
"""

import os
import re
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INSTALLED = {"docs": "doc/pintle", "SECURITY.md": "doc/pintle/SECURITY.md",
             **{f"deploy/{name}": f"pintle/{name}" for name in ("addons", "chart", "examples", "monitoring")}}
RELATIVE_LINK = re.compile(r"\[((?:[^\[\]]|\[[^\[\]]*\])*)\]\(([^)#:\s]+)(#[^)]*)?\)")


def installed_path(source: Path) -> Path | None:
    for origin, destination in INSTALLED.items():
        if source.is_relative_to(ROOT / origin):
            return destination / source.relative_to(ROOT / origin)
    return None


def relink(page: Path, destination: Path) -> str:
    def replace(link: re.Match[str]) -> str:
        text, target, anchor = link.groups("")
        source = Path(os.path.normpath(page.parent / target))
        if installed := installed_path(source):
            return f"[{text}]({os.path.relpath(installed, destination.parent)}{anchor})"
        path = os.path.relpath(source, ROOT)
        if path.startswith(text.strip("`")):
            return f"{text} (in the source tree)"
        return f"{text} (`{path}` in the source tree)"

    return RELATIVE_LINK.sub(replace, page.read_text(encoding="utf-8"))


def copy(source: Path, share: Path, destination: Path) -> None:
    if source.is_dir():
        (share / destination).mkdir(parents=True)
        for child in source.iterdir():
            copy(child, share, destination / child.name)
    elif source.suffix == ".md":
        (share / destination).write_text(relink(source, destination), encoding="utf-8")
    else:
        shutil.copyfile(source, share / destination)


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    for origin, destination in INSTALLED.items():
        copy(ROOT / origin, Path(sys.argv[1]), Path(destination))
    return 0


if __name__ == "__main__":
    sys.exit(main())
