#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
"""The patches of canary_bugs/ apply to the sources as they are, all together.

  tests/sim/canary_patches.py                 says which do not; exit status 1 if any
  tests/sim/canary_patches.py --renew NAME…   makes these fit again; without a name, all
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile

from tests.sim import canaries


def complaints(root: str) -> list[str]:
    out = []
    for name in canaries.names(root):
        patch = canaries.read(canaries.path_of(root, name))
        if not canaries.found_by(patch) or f'IsCanaryAlive("{name}")' not in patch:
            out.append(f'{canaries.PATCHES}/{name}.patch needs a line "Found by: …", and IsCanaryAlive("{name}")')
    with tempfile.TemporaryDirectory() as folder:
        for name, misfit in canaries.apply_all(root, folder).items():
            out.append(f"{canaries.PATCHES}/{name}.patch no longer applies. To mend it:\n"
                       f"  tests/sim/canary_patches.py --renew {name}\n{misfit}")
    return out


def difference(old: str, new: str, path: str) -> str:
    done = subprocess.run(["diff", "-up", "--label", f"a/{path}", "--label", f"b/{path}", old, new],
                          capture_output=True, text=True, check=False)
    return done.stdout


def renew(root: str, name: str) -> str:
    """Makes the patch anew, from the sources and from a copy that has the bug. Returns what a person must do first."""
    work = os.path.join(root, "build", "canary_patches", name)
    before, after = os.path.join(work, "a"), os.path.join(work, "b")
    patch = canaries.read(canaries.path_of(root, name))
    paths = canaries.sources(patch)
    gone = [path for path in paths if not os.path.exists(os.path.join(root, path))]
    if gone:
        return f"{', '.join(gone)} is gone: write into the patch where that code is now"
    if not os.path.exists(work):
        canaries.copy_sources(root, patch, before)
        canaries.copy_sources(root, patch, after)
        canaries.apply(root, name, after, "--merge")
    copies = [os.path.join(after, path) for path in paths]
    marked = [copy for copy in copies if re.search("^(<<<<<<<|>>>>>>>)", canaries.read(copy), re.M)]
    if marked:
        return f"put the bug in by hand, where <<<<<<< is in {', '.join(marked)}, and run this again"
    head = re.split("^(?:diff|---) ", patch, maxsplit=1, flags=re.M)[0]
    changes = [difference(os.path.join(before, path), os.path.join(after, path), path) for path in paths]
    canaries.write(canaries.path_of(root, name), head + "".join(changes))
    shutil.rmtree(work)
    return ""


def main(arguments: list[str]) -> int:
    if arguments and arguments[0] != "--renew":
        sys.exit(__doc__)
    renewed = canaries.chosen(canaries.ROOT, arguments[1:]) if arguments else []
    by_hand = [f"{name}: {todo}" for name in renewed if (todo := renew(canaries.ROOT, name))]
    out = by_hand or complaints(canaries.ROOT)
    print("\n".join(out) or "every patch applies")
    return 1 if out else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
