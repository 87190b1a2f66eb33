"""CEL expressions as validation rules: whether each compiles and is cheap enough, and what it evaluates to.

A file has one expression on a line, with `self` as in cel_self.json. A line such as "[true]" says what upstream makes of
those that follow: true, false, error, invalid or costly. Without one, the servers are only compared."""

import json
import os
import re

from tests.lib.deadline import wait_for
from tests.upstream.apiserver.sequences import DEFINITIONS

HERE = os.path.dirname(os.path.abspath(__file__))
BATCH = 400
HEADING = re.compile(r"\[(true|false|error|invalid|costly)\]")


def read(path):
    """(expression, expected outcome or None)"""
    expected = None
    with open(path, encoding="utf-8", newline="\n") as file:
        for line in file.read().split("\n"):
            if HEADING.fullmatch(line):
                expected = line[1:-1]
            elif line and not line.startswith("#"):
                yield line, expected


def causes(response):
    return response.json.get("details", {}).get("causes", [])


def outcomes(server, name, texts):
    """For each expression. That of one which is not true includes its value, if it has one that can be printed."""
    with open(os.path.join(HERE, "cel_self.json"), encoding="utf-8") as file:
        subject = json.load(file)
    group, found = name + ".example.com", {}

    def define(query):
        live = [i for i in range(len(texts)) if i not in found]
        rules = [{"rule": f"dyn({texts[i]}\n) == true", "message": f"#{i}#",
                  "messageExpression": f"'#{i}# %s %s'.format([type({texts[i]}\n), dyn([{texts[i]}\n])])"} for i in live]
        schema = {"type": "object", "properties": {"spec": {**subject["schema"], "x-kubernetes-validations": rules}}}
        return live, server.request("POST", DEFINITIONS + query, {"metadata": {"name": "things." + group}, "spec": {
            "group": group, "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}})

    live, response = define("?dryRun=All")
    for cause in causes(response):
        place = re.search(r"validations\[(\d+)\]\.(rule|messageExpression)", cause["field"])
        if place and "contributed" not in cause["message"]:
            found.setdefault(live[int(place[1])], "costly" if "exceeds budget" in cause["message"] else "invalid")
    live, response = define("")
    if not response.ok:
        raise AssertionError(f"{server.name}: {response.raw[:2000]}")
    things = f"/apis/{group}/v1/things"
    wait_for(f"the CRD on {server.name}", lambda: server.request("GET", things).ok)
    response = server.request("POST", things + "?dryRun=All", {
        "apiVersion": group + "/v1", "kind": "Thing", "metadata": {"name": "x"}, "spec": subject["value"]})
    for cause in causes(response):
        failed = re.search(r'^Invalid value: (?:"object": )?(.*)#(\d+)#(.*)', cause["message"], re.S)
        if failed is None:
            raise AssertionError(f"{server.name}: {cause}")
        found[int(failed[2])] = "error" if failed[1] else "false" + failed[3]
    server.request("DELETE", f"{DEFINITIONS}/things.{group}")
    return [found.get(i, "true") for i in range(len(texts))]


def run(path, pair, select):
    """Compares select(batch) of each batch. Prints the differences and returns their number."""
    lines, failures, compiled, sent = list(read(path)), 0, 0, 0
    for start in range(0, len(lines), BATCH):
        batch = list(select(lines[start:start + BATCH]))
        sent += len(batch)
        results = [outcomes(server, f"cel{start}", [text for text, _ in batch]) for server in pair]
        for (text, expected), theirs, ours in zip(batch, *results):
            compiled += theirs not in ("invalid", "costly")
            if theirs != ours or theirs.split()[0] != (expected or theirs.split()[0]):
                failures += 1
                print(f"DIFFERENT {text}\n    upstream {theirs!r}, Pintle {ours!r}, the file {expected!r}", flush=True)
    print(f"{sent} expressions, of which upstream compiles {compiled}; {failures} different")
    return failures
