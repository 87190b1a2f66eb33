"""The tests run production's defaults: an option that a shared fixture sets has a row in tests/README.md."""

import re

TABLE = "tests/README.md"
FLAG_TABLES = re.compile(r"server/process/config/flag_table\w*\.cc$")
# What builds members and servers for many tests. A single test's options are its subject.
FIXTURES = re.compile(r"deploy/cluster\.py$|tests/(lib/(?!kube_apiserver)\w+\.py|e2e/(\w+/)?(?!test_|etcdctl_)\w+\.py|"
                      r"upstream/(apiserver/servers\.py|etcd_grpc/run|etcd_http/pair\.py)|"
                      r"[\w/]*(harness|fixture)\.h|fuzz/(request|kube_api/main)\.cc|"
                      r"unit/server/replica/virtual_member\.cc|sim/sim_member\.cc)$")
# These say who and where a member is, or what it is given to work with. They have no default that a test could keep.
IDENTITY = re.compile(r"(^|[-_.])(urls?|dir|files?|id|name|port|address|issuer|keyring|archive|feed|from|config|path|now)$|"
                      r"^(initial-cluster.*|controllers|authorization|version|help)$")


def member_flags(texts):
    """The names in the flag tables, whose texts these are."""
    return {name for text in texts for name in re.findall(r'(?:^ +\{|Flag\()\s*"([a-z][a-z0-9-]*)",', text, re.M)}


def check_fixture_options(path, text, table, flags):
    if not FIXTURES.match(path):
        return []
    if path.endswith((".h", ".cc")):
        names = re.findall(r"\boptions_?[.{]+([\w.]+) =", text)
    else:
        prefix = "api-" if "--api-flags-from" in text else ""  # kube-apiserver's own names
        names = [name for name in re.findall(r'"--([a-z0-9-]+)', text) if flags & {name, prefix + name}]
    listed = {word.lstrip("-") for word in re.findall(r"`([\w.-]+)`", table)}
    return [f"{path}: sets {name}: keep the default, or add a row to {TABLE}" for name in dict.fromkeys(names)
            if not IDENTITY.search(name) and not listed & {name, name.partition(".")[0]}]
