#!/usr/bin/env python3
"""Generates manual pages and shell completion from a pintle binary's --help output, so that they always match it.

  deploy/install/manual.py BINARY DIR       writes man1/, bash/, zsh/ and fish/ to DIR
  deploy/install/manual.py BINARY FILE.md   writes the flag reference: docs/configuration.md

cmake --install calls it (cmake/Install.cmake). The help comes from the tables of flags (server/process/config) and of commands
(server/cli/commands.cc), in one format.
"""

import dataclasses
import os
import re
import subprocess
import sys

PROGRAM = "pintle"
# Flags below these headings are in the manual, but nobody wants to be offered them.
NOT_OFFERED = ("Accepted but ignored", "Not supported", "Obsolete")


@dataclasses.dataclass
class Entry:
    """A flag, an argument or a verb."""
    names: list[str]
    value: str = ""  # what stands behind the names: a default, a type
    text: str = ""

    def long(self) -> str:
        return next((name for name in self.names if name.startswith("--")), self.names[0])

    def takes_value(self) -> bool:  # a switch may have one, behind "=" only
        return self.value not in ("", "'true'", "'false'")

    def choices(self) -> list[str]:
        return self.value.split("|") if "|" in self.value else []

    def is_path(self) -> bool:
        return self.value in ("FILE", "DIR", "SOURCE") or self.long().endswith(("file", "dir", "keyring"))


@dataclasses.dataclass
class Help:
    words: list[str]  # of the command: ["pintle", "snapshot", "save"]
    usage: list[str] = dataclasses.field(default_factory=list)
    about: list[str] = dataclasses.field(default_factory=list)  # lines
    sections: dict[str, list[Entry]] = dataclasses.field(default_factory=dict)
    verbs: list["Help"] = dataclasses.field(default_factory=list)
    summary: str = ""  # what the command above says about this one

    def flags(self) -> list[Entry]:
        """Those that are worth completing."""
        return [entry for heading, entries in self.sections.items() if not heading.startswith(NOT_OFFERED)
                for entry in entries if entry.names[0].startswith("-")]

    def everything(self) -> list["Help"]:
        return [self] + [one for verb in self.verbs for one in verb.everything()]


def parse(words: list[str], text: str) -> Help:
    """Headings end in a colon. Their entries are indented, and an entry's text more deeply."""
    page = Help(words)
    heading, last = "", None
    for line in text.splitlines():
        left, _, right = line.strip().partition("  ")
        if re.fullmatch(r"[A-Z][^:]*:", line):
            heading = line[:-1]
            page.about += [line] if heading == "Examples" else []
        elif not line.startswith("  ") or heading == "Examples":
            heading = heading if line else ""
            page.about.append(line)
        elif heading == "Usage":
            page.usage.append(left)
        elif heading.endswith("commands"):
            page.verbs.append(Help(left.split(), summary=right.strip()))
        elif last and line.startswith("   "):
            last.text = line.strip()
        elif last and not last.text:
            last.names.append(left.split()[0])  # another spelling of the same
        else:
            names, _, value = left.partition(" ")
            last = Entry(names.split(",") if names.startswith("-") else [names], value)
            page.sections.setdefault(heading or "Options", []).append(last)
    return page


def ask(binary: str, words: list[str]) -> Help:
    text = subprocess.run([binary, *words[1:], "--help"], check=True, capture_output=True, text=True, timeout=30).stdout
    page = parse(words, text)
    page.verbs = [dataclasses.replace(ask(binary, verb.words), summary=verb.summary) for verb in page.verbs]
    return page


# --- a page of the documentation

PAGE = """# Configuration

Each setting can be a flag (`--data-dir=/var/lib/pintle`), an environment variable (`ETCD_DATA_DIR`) or a key in the `--config-file` (`data-dir: /var/lib/pintle`). Setting
both a flag and its variable is an error. With a configuration file, etcd's other flags and variables are ignored, and Pintle's own are errors.
A misspelt variable is an error too, unless it and all settings are etcd's. See also the [rules for values](reference/settings.md).

This page is generated from `pintle --help` by `deploy/install/manual.py build/release/pintle docs/configuration.md`.

For flags that behave differently from etcd's, or are ignored or not supported, see [flags compared with etcd](etcd-compatibility.md#flags-that-differ).
"""


def flag_page(page: Help) -> str:
    out = [PAGE]
    for heading, entries in page.sections.items():
        flags = [entry for entry in entries if entry.names[0].startswith("--")]
        if heading.startswith(NOT_OFFERED) or not flags:
            continue
        out.append(f"## {heading}\n\n| Flag | Default | Description |\n|---|---|---|")
        for entry in flags:
            default = entry.value.strip("'")
            out.append(f"| `{entry.long()[2:]}` | {f'`{default}`' if default else ''} | {entry.text} |".replace("|  |", "| |"))
        out.append("")
    return "\n".join(out)


# --- manual pages

def roff(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq").replace("…", "...")
    return "\\&" + text if text.startswith(".") else text


def paragraphs(lines: list[str]) -> list[str]:
    """Lines that end early were broken on purpose, the others are filled."""
    out = []
    for line, following in zip(lines, [*lines[1:], ""]):
        if line:
            out.append(roff(line))
            if following and len(line) < 72:
                out.append(".br")
        elif out and out[-1] != ".PP":
            out.append(".PP")
    return out[:-1] if out and out[-1] == ".PP" else out


def manual_sections(page: Help, level: str) -> list[str]:
    out = []
    for heading, entries in page.sections.items():
        out.append(f'{level} "{roff(heading.upper() if level == ".SH" else heading)}"')
        for entry in entries:
            names = ", ".join(f"\\fB{roff(name)}\\fR" for name in entry.names)
            out += [".TP", f"{names} {roff(entry.value)}".rstrip(), roff(entry.text)]
    return out


def manual(page: Help, others: list[str]) -> str:
    """`others`: names of the other pages."""
    name = "-".join(page.words)
    summary = page.summary or "a Raft-replicated replacement for etcd, with a built-in Kubernetes API server"
    out = [f'.TH "{roff(name.upper())}" 1 "" "Pintle" "Pintle"', ".SH NAME", f"{roff(name)} \\- {roff(summary)}",
           ".SH SYNOPSIS", ".nf", *map(roff, page.usage), ".fi", ".SH DESCRIPTION", *paragraphs(page.about)]
    if len(page.words) == 1:
        out.append(".SH COMMANDS")
        for verb in page.verbs:
            out += [".TP", f"\\fB{'-'.join(verb.words)}\\fR(1)", roff(verb.summary)]
        out += [".SH FLAGS", *manual_sections(page, ".SS")]
    else:
        out += manual_sections(page, ".SH")
        for verb in page.verbs:
            out += [f'.SH "{roff(" ".join(verb.words)).upper()}"', ".nf", *map(roff, verb.usage), ".fi", ".PP",
                    *paragraphs(verb.about), *manual_sections(verb, ".SS")]
    out += [".SH SEE ALSO", ",\n".join(f"\\fB{roff(other)}\\fR(1)" for other in others if other != name)]
    return "\n".join(out) + "\n"


# --- completion. All three go along the command line as far as there are verbs, and offer what the last one takes.

def quoted(text: str) -> str:
    return "'" + text.replace("'", "'\\''") + "'"


def bash(pages: list[Help]) -> str:
    verbs = "|".join(quoted(" ".join(page.words)) for page in pages[1:])
    offers, values = [], {}
    for page in pages:
        verbs_below, flags = [verb.words[-1] for verb in page.verbs], [flag.long() for flag in page.flags()]
        offers.append(f"    {quoted(' '.join(page.words))}) words={quoted(' '.join(verbs_below))} "
                      f"flags={quoted(' '.join(flags))} ;;")
        values.update({"|".join(flag.names): flag.choices() for flag in page.flags() if flag.choices()})
    return "\n".join([
        "# Falls back to file names when nothing matches.",
        f"_{PROGRAM}() {{",
        f"  local word words flags command={PROGRAM} current=${{COMP_WORDS[COMP_CWORD]}} before=${{COMP_WORDS[COMP_CWORD-1]}}",
        "  for word in \"${COMP_WORDS[@]:1:COMP_CWORD-1}\"; do",
        f"    case \"$command $word\" in {verbs}) command=\"$command $word\" ;; esac",
        "  done",
        "  case $command in", *offers, "  esac",
        "  [[ $current != -* ]] || words=$flags",
        "  case $before in", *(f"    {names}) words={quoted(' '.join(some))} ;;" for names, some in values.items()),
        "    =) words= ;;", "  esac",
        "  COMPREPLY=($(compgen -W \"$words\" -- \"$current\"))",
        "}", f"complete -o default -F _{PROGRAM} {PROGRAM}", ""])


def zsh(pages: list[Help]) -> str:
    def text(value: str) -> str:
        return re.sub(r"([\[\]:\\])", r"\\\1", value)

    out = [f"#compdef {PROGRAM}", f"local command={PROGRAM}",
           f"local -a verbs=({' '.join(quoted(' '.join(page.words)) for page in pages[1:])})",
           "while (( CURRENT > 2 )) && (( ${verbs[(Ie)$command $words[2]]} )); do",
           "  command=\"$command $words[2]\"", "  shift words", "  (( CURRENT-- ))", "done", "case $command in"]
    for page in pages:
        specs = []
        for flag in page.flags():
            action = f"({' '.join(flag.choices())})" if flag.choices() else "_files" if flag.is_path() else " "
            for name in (flag.long(), *(name for name in flag.names if len(name) == 2)):
                joined, value = ("=" if len(name) > 2 else "+", f":value:{action}") if flag.takes_value() else ("", "")
                specs.append(quoted(f"*{name}{joined}[{text(flag.text)}]{value}"))
        if page.verbs:
            verbs = " ".join(f'{verb.words[-1]}\\:"{text(verb.summary)}"' for verb in page.verbs)
            specs.append(quoted(f"1:verb:(({verbs}))"))
        else:
            specs.append("'*:file:_files'")
        out.append(f"  {quoted(' '.join(page.words))})\n    _arguments " + " \\\n      ".join(specs) + " ;;")
    return "\n".join([*out, "esac", ""])


def fish(pages: list[Help]) -> str:
    out = [f"function __{PROGRAM}_at --description 'test the subcommands typed so far'",
           f"    set -l command {PROGRAM}",
           "    for word in (commandline -opc)[2..-1]",
           f"        contains -- \"$command $word\" {' '.join(quoted(' '.join(page.words)) for page in pages[1:])}",
           "        and set command \"$command $word\"", "    end", "    test \"$command\" = \"$argv\"", "end"]
    for page in pages:
        begin = f"complete -c {PROGRAM} -n {quoted(f'__{PROGRAM}_at ' + ' '.join(page.words))}"
        out += [f"{begin} -f -a {verb.words[-1]} -d {quoted(verb.summary)}" for verb in page.verbs]
        for flag in page.flags():
            takes = f" -x -a {quoted(' '.join(flag.choices()))}" if flag.choices() else " -r" if flag.takes_value() else ""
            out.append(f"{begin} -l {flag.long().lstrip('-')}{takes} -d {quoted(flag.text)}")
    return "\n".join(out) + "\n"


def main() -> int:
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    binary, folder = sys.argv[1:]
    top = ask(binary, [PROGRAM])
    if folder.endswith(".md"):
        with open(folder, "w", encoding="utf-8") as file:
            file.write(flag_page(top))
        return 0
    pages = top.everything()
    manuals = [top, *top.verbs]
    names = ["-".join(page.words) for page in manuals]
    files = {f"man1/{name}.1": manual(page, names) for name, page in zip(names, manuals)}
    files |= {f"bash/{PROGRAM}": bash(pages), f"zsh/_{PROGRAM}": zsh(pages), f"fish/{PROGRAM}.fish": fish(pages)}
    for name, text in files.items():
        path = os.path.join(folder, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
    return 0


if __name__ == "__main__":
    sys.exit(main())
