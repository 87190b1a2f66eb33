#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../python" "$0" "$@"'
"""Manual pages and completion say what the program's --help says, and the settings that are shipped are flags."""

import os
import re
import shutil
import sys
import unittest

from deploy.install import manual
from tests.lib.processes import BINARY, ROOT, pintle, run, temporary_directory

COMPLETE = """
source "$0"
COMP_WORDS=("$@")
COMP_CWORD=$(($# - 1))
_pintle
printf '%s\\n' "${COMPREPLY[@]}"
"""
# Types each argument and a tab into an interactive shell, and prints the line that results.
COMPLETE_IN_ZSH = r"""
zmodload zsh/zpty
zpty z zsh -f -i
zpty -w z "fpath=($0 \$fpath); autoload -U compinit; compinit -u -D; bindkey -e; bindkey ^T show"
zpty -w z 'show() { print -r -- $BUFFER >>lines; BUFFER=; print sho""wn }; zle -N show; PS1=rea""dy'
zpty -r z out '*ready*'
for line; do
  zpty -n -w z "pintle $line"$'\t\C-t'
  zpty -r z out '*shown*'
done
cat lines
"""


class ManualTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = temporary_directory(self.addCleanup)
        run(sys.executable, manual.__file__, BINARY, self.folder)

    def help_of(self, *words: str) -> str:
        return pintle(*words, "--help").stdout

    def complete(self, *words: str) -> list[str]:
        return run("bash", "-c", COMPLETE, self.folder + "/bash/pintle", "pintle", *words).stdout.split()

    def test_pages_have_every_flag_and_render(self) -> None:
        pages: dict[str, list[list[str]]] = {
            "pintle": [[]], "pintle-certs": [["certs"]], "pintle-kubeconfig": [["kubeconfig"]],
            "pintle-join-command": [["join-command"]], "pintle-web-ui": [["web-ui"]], "pintle-rollback": [["rollback"]],
            "pintle-migrate": [["migrate"]], "pintle-status": [["status"]],
            "pintle-member": [["member", verb] for verb in ("add", "replace", "remove", "move", "recover")],
            "pintle-controllers": [["controllers"]], "pintle-envtest": [["envtest"]], "pintle-salvage": [["salvage"]],
            "pintle-inspect": [["inspect", verb] for verb in ("wal", "store", "snapshot")],
            "pintle-snapshot": [["snapshot", verb] for verb in ("save", "status", "restore")]}
        for page, commands in pages.items():
            done = run("groff", "-man", "-Tutf8", "-ww", "-rLL=300n", "-P-cbou", f"{self.folder}/man1/{page}.1")
            self.assertEqual(done.stderr, "")
            text = re.sub("[‐−]", "-", done.stdout)
            for command in commands:
                flags = re.findall(r"^  (?:-\w,)?(--[\w-]+)", self.help_of(*command), re.M)
                self.assertGreater(len(flags), 1)
                for flag in flags:
                    self.assertRegex(text, rf"{flag}[\s,]", f"{page}: {flag}")

    def test_the_page_of_flags_is_up_to_date(self) -> None:
        with open(os.path.join(ROOT, "docs", "configuration.md"), encoding="utf-8") as file:
            self.assertEqual(file.read(), manual.flag_page(manual.ask(BINARY, ["pintle"])),
                             "run: deploy/install/manual.py build/release/pintle docs/configuration.md")

    def test_texts_stay_with_their_flags(self) -> None:
        top = manual.ask(BINARY, ["pintle"])
        for page in top.everything():
            for entry in (entry for entries in page.sections.values() for entry in entries):
                self.assertTrue(entry.text, f"{page.words} {entry.names}")
                self.assertLess(len(entry.names), 5, entry.names)

    def test_bash_completes(self) -> None:
        self.assertEqual(self.complete(""), ["status", "top", "cluster", "token", "member", "certs", "kubeconfig",
                                             "join-command", "web-ui", "snapshot", "archive", "history", "undo", "salvage",
                                             "inspect", "migrate", "rollback", "upgrade", "chart", "controllers", "envtest"])
        self.assertEqual(self.complete("member", "re"), ["replace", "remove", "recover", "resume"])
        self.assertEqual(self.complete("snapshot", ""), ["save", "status", "decrypt", "restore"])
        self.assertEqual(self.complete("snapshot", "restore", "--data"), ["--data-dir"])
        self.assertEqual(self.complete("snapshot", "status", "--write-out", "t"), ["table"])
        self.assertIn("--listen-peer-urls", self.complete("--listen"))
        self.assertEqual(self.complete("--proxy"), [])  # obsolete
        self.assertEqual(self.complete("snapshot", "status", "some-fi"), [])  # so that bash offers files

    @unittest.skipUnless(shutil.which("zsh"), "needs zsh")
    def test_zsh_completes(self) -> None:
        rests = {"snaps": "hot", "member rec": "over", "migrate ch": "eck", "--listen-peer-u": "rls=",
                 "snapshot status --write-out=t": "able", "snapshot status -w t": "able", "snapshot status bash/p": "intle",
                 "status --config-file bash/p": "intle", "snapshot restore x --data-d": "ir=",
                 "certs --group a --grou": "p=", "undo -n shop --dry": "-run", "migrate -y --dry": "-run"}
        rests |= {" ".join([*page.words[1:], "--hel"]): "p" for page in manual.ask(BINARY, ["pintle"]).everything()[1:]}
        lines = run("zsh", "-fc", COMPLETE_IN_ZSH, self.folder + "/zsh", *rests, cwd=self.folder).stdout.splitlines()
        self.assertEqual([line.strip() for line in lines], [f"pintle {typed}{rest}" for typed, rest in rests.items()])

    def test_settings_that_are_shipped_are_flags(self) -> None:
        flags = re.findall(r"^  --([\w-]+)", self.help_of(), re.M)
        with open(os.path.join(ROOT, "deploy", "install", "pintle.yaml"), encoding="utf-8") as file:
            keys = re.findall(r"^#?( *)([a-z-]+):", file.read(), re.M)
        self.assertGreater(len(keys), 20)
        for indent, key in keys:
            if not key.endswith("-transport-security"):
                self.assertIn(key, flags, f"{indent}{key}")


if __name__ == "__main__":
    unittest.main(verbosity=2)
