"""Compares Pintle's answers to http_requests.py and http_responses.py with kube-apiserver's, which http_answers.txt records."""

import contextlib
import pathlib
import re

from tests.lib.https_server import HttpsServer
from tests.lib.processes import free_ports, temporary_directory
from tests.upstream.apiserver import http_requests, http_responses

RECORDED = pathlib.Path(__file__).with_name("http_answers.txt")
# Patterns for the name of a case, for upstream's answer and for Pintle's; and the reason.
TOLERATED = (
    (r"Transfer-Encoding.*Content-Length|Content-Length.*Content-Length|HTTP/1\.2", "20.*|501", "400|505",
     "a proxy in front could frame such a request differently"),
    (r"gzip, chunked", "501", "400", "both reject it"),
    (r"\\n---\\n", "201 .*", "400", "upstream silently drops all but the first YAML document"),
    (r"\?[^ ]*;", "200 .*", "400", "upstream silently drops a parameter with a semicolon, even a selector"),
    (r"^DELETE /metrics$", "200 .*", "405", "upstream resets its metrics"),
    (r"/openapi(/|%2F)(v|%76)3\??$", "200 text/plain", "200 application/json",
     "upstream gives this JSON no type, so Go guesses one"),
    (r"^GET /api(s|/v1) \[Accept: .*(protobuf|pretty)", "200 .*", r"200 application/json \w+",
     "discovery is compact JSON, which these requests accept"),
    (r"^DELETE .*victim", "500, kept", "400, kept", "a body that is not DeleteOptions is the client's error"),
    (r"^(POST|PUT|PATCH) .*/boxes(/kept)?\?dryRun=All$", "400|415", "405",
     "upstream reads the body before it rejects the method"),
    (r"%zz|%25|%2e%2e|//configmaps(/kept|\?dryRun)|/v1/watch($|\?)|/watch/.*/status", "400|404|500", "404|405",
     "both reject the path"),
    # Pintle has always taken these, and clients may rely on that.
    (r"^DELETE .*\"kind\": \"(ConfigMap|V1DeleteOptions|deleteOptions)\"", "500, kept", "200 .*, gone",
     "the kind of the options is ignored"),
    (r"[?&](limit|timeoutSeconds|gracePeriodSeconds)=?$", "400.*", "200 .*", "an empty number counts as absent"),
    (r"\?(timeoutSeconds|timeout)=|resourceVersion=%2B1", "400", "200 .*",
     "an invalid timeout is the default; a number may have a sign"),
    (r"\[Accept: ", "406", "200 .*", "types are read in any case, the next one is tried, and a page falls back to JSON"),
    (r"; charset\]|Merge-Patch| ;charset", "415", "20[01] .*", "a type is read in any case, and without its parameters"),
    (r"json\] '\\ufeff", "400", "201 .*", "JSON may begin with a byte order mark"),
    (r"^GET /apis//$", "404", "200 .*", "discovery ignores any number of trailing slashes"),
)


def observe(stack: contextlib.ExitStack, server) -> dict[str, str]:
    https = HttpsServer(temporary_directory(stack.callback), free_ports(1)[0])
    stack.callback(https.close)
    stack.callback(server.connection.close)
    return http_requests.observe(server) | http_responses.observe(server, https)


def recorded() -> dict[str, str]:
    return {name: answer for answer, name in (line.split("\t") for line in RECORDED.read_text(encoding="utf-8").splitlines())}


def record(answers: dict[str, str]) -> None:
    RECORDED.write_text("".join(f"{answer}\t{name}\n" for name, answer in answers.items()), encoding="utf-8")


def differences(upstream: dict[str, str], pintle: dict[str, str]) -> list[str]:
    """Those that are not tolerated, and the tolerances that nothing needs."""
    found, needed = [], set()
    for name in upstream | pintle:
        theirs, ours = upstream.get(name, "not asked"), pintle.get(name, "not asked")
        if theirs == ours:
            continue
        rows = {row for row in TOLERATED
                if re.search(row[0], name) and re.fullmatch(row[1], theirs) and re.fullmatch(row[2], ours)}
        needed |= rows
        if not rows:
            found.append(f"{name}: upstream {theirs!r}, Pintle {ours!r}")
    return found + [f"needless tolerance: {row[-1]}" for row in TOLERATED if row not in needed]
