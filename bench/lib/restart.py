"""Members with a million keys: what bench/compare measures of their restarts, and of their memory.

A restart lasts from the start of the process to the first linearizable read that a member has answered.
"""

import http.client
import json
import signal
import statistics
import subprocess
import time
import urllib.parse

import cluster as deploy
from bench.lib.tails import most_bytes

KEYS = 1_000_000
READ = json.dumps({"key": "YQ=="})  # linearizable is the default
LONGEST = 120.0
CALM = 15.0  # after the writes: what a server wants to do by itself, it may

Result = dict[str, float]

HEAD = ["| with a million keys | Pintle | etcd | ratio |", "|---|---|---|---|"]
TITLES = {"one_s": "one of three members restarts, s", "all_s": "all three start again after kill -9, s",
          "mb": "memory of a member, MB", "mb_after": "the same after a restart, MB"}


def answers(url: str) -> bool:
    """Whether a linearizable read through this member succeeds now."""
    address = urllib.parse.urlsplit(url)
    connection = http.client.HTTPConnection(str(address.hostname), address.port, timeout=1)
    try:
        connection.request("POST", "/v3/kv/range", READ)
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def start_and_read(cluster: deploy.Cluster, members: list[int]) -> float:
    """Seconds until the first of them answers."""
    begun = time.monotonic()
    for i in members:
        cluster.start_member(i)
    while time.monotonic() - begun < LONGEST:
        if any(answers(cluster.client_url(i)) for i in members):
            return time.monotonic() - begun
        time.sleep(0.002)
    raise deploy.ClusterError(f"no answer within {LONGEST:.0f} s of a restart")


def measure(cluster: deploy.Cluster, bench: str) -> Result:
    """Starts the members, and leaves them to the caller."""
    cluster.start()
    urls = ",".join(cluster.client_urls())
    subprocess.run([bench, "put", f"--fill={KEYS}", f"--keys={KEYS}", "--clients=1", "--seconds=1", "--endpoints=" + urls],
                   check=True, capture_output=True)
    time.sleep(CALM)
    result = {"mb": most_bytes(cluster, "VmRSS") / 1e6}
    cluster.members[1].stop()
    result["one_s"] = start_and_read(cluster, [1])
    for member in cluster.members:
        member.stop(signal.SIGKILL)
    result["all_s"] = start_and_read(cluster, [0, 1, 2])
    time.sleep(2)  # the others, too
    return {**result, "mb_after": most_bytes(cluster, "VmRSS") / 1e6}


def summary(result: Result) -> str:
    return f"{result['one_s']:.2f} s, all {result['all_s']:.2f} s, {result['mb']:.0f} MB"


def rows(ours: list[Result], theirs: list[Result]) -> list[str]:
    def line(key: str, title: str) -> str:
        mine, other = (statistics.median(r[key] for r in results) for results in (ours, theirs))
        digits = 2 if key.endswith("_s") else 0
        return f"| {title} | {mine:.{digits}f} | {other:.{digits}f} | **{other / mine:.1f}×** |"
    return [line(key, title) for key, title in TITLES.items()]
