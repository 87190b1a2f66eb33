"""The repository's rules, each a function from a file to a list of complaints. tidy.py runs them; tidy_test.py shows
that each of them can fail."""

import posixpath
import re

from python_rules import check_python

CODE = (".h", ".cc")
CORE = ("raft", "kv", "watch")
FILE_LIMIT = 800
FUNCTION_LIMIT = 70
LINE_LIMIT = 120  # clang-format keeps code at 100; long strings and comments may run over a little

# ARCHITECTURE.md, "Source layout and include rules". First match of the including file's folder wins.
MAY_INCLUDE = [
    ("base/", ["base/"]),
    ("object/", ["base/", "object/"]),
    ("raft/", ["base/", "raft/"]),
    ("kv/", ["base/", "kv/"]),
    ("watch/", ["base/", "kv/", "watch/"]),
    ("net/", ["base/", "net/"]),
    ("proto/", ["proto/"]),
    ("client/", ["base/", "object/", "proto/", "net/", "client/"]),
    ("server/convert/backup/", ["base/", "raft/", "kv/", "proto/", "net/", "server/storage/", "server/replica/", "server/convert/backup/"]),
    ("server/archive/", ["base/", "kv/", "proto/", "server/storage/", "server/replica/", "server/archive/"]),
    ("server/convert/takeover/", ["base/", "raft/", "kv/", "proto/", "server/storage/", "server/replica/", "server/convert/backup/",
                          "server/convert/takeover/", "server/convert/offline/", "net/io/listen.h", "net/tls/"]),
    ("server/convert/offline/", ["base/", "kv/", "server/storage/", "server/replica/", "server/convert/conversion/", "server/convert/offline/"]),
    ("server/convert/conversion/", ["base/", "kv/", "server/storage/", "server/replica/", "server/convert/backup/", "server/convert/conversion/"]),
    ("server/storage/", ["base/", "proto/", "raft/types.h", "raft/entry.h", "raft/log_storage.h", "raft/memory_log.h",
                         "kv/backend.h", "kv/record/gap.h", "kv/record/record.h", "kv/types.h", "server/storage/"]),
    ("server/replica/", ["base/", "raft/", "kv/", "watch/", "proto/", "net/io/event_loop.h", "net/io/executor.h", "net/io/listen.h",
                         "net/io/lookup.h", "net/io/connect_failure.h",
                         "net/tls/tls_policy.h", "net/tls/pre_shared_key.h",
                         "server/storage/", "server/replica/"]),
    ("server/activity/", ["base/", "object/storage_key.h", "kv/read_view.h", "net/io/cpu_meter.h", "server/replica/delays.h", "server/activity/"]),
    ("server/etcd/kubernetes/", ["base/", "object/storage_key.h", "object/stored_value.h", "kv/", "server/replica/",
                                 "server/etcd/kubernetes/"]),
    ("server/etcd/", ["base/", "kv/", "watch/", "proto/", "net/", "server/replica/", "server/convert/backup/",
                      "server/activity/", "server/etcd/"]),
    ("server/kube/", ["base/", "object/", "kv/", "watch/", "proto/", "net/", "server/replica/", "server/kube/",
                      "server/activity/", "server/metrics/page.h"]),
    ("server/metrics/", ["base/", "kv/", "watch/", "net/", "server/replica/", "server/metrics/",
                       "server/etcd/face_counters.h", "server/etcd/version.h", "server/archive/report.h"]),
    ("server/health/", ["base/", "proto/", "server/health/", "server/replica/", "server/convert/backup/status_text.h",
                        "kv/mvcc/alarm_set.h", "server/convert/offline/stopped_member.h", "server/archive/report.h",
                        "server/activity/printable.h", "net/io/connect_failure.h"]),
    ("server/process/webui/", ["base/", "object/storage_key.h", "kv/", "watch/", "proto/", "net/", "server/metrics/", "server/health/",
                               "server/replica/", "server/process/webui/", "server/activity/", "server/etcd/version.h",
                               "server/kube/storage/store_txn.h"]),
    ("server/process/config/", ["base/", "object/", "net/", "server/process/config/", "server/process/keyring/"]),
    ("server/process/logging/", ["base/", "net/", "server/process/config/", "server/process/logging/",
                                 "server/process/keyring/hidden_tokens.h"]),
    ("server/process/startup/", ["base/", "kv/", "raft/", "net/", "server/process/config/", "server/process/logging/",
                                 "server/process/startup/", "server/archive/", "server/convert/conversion/", "server/process/keyring/",
                                 "server/replica/", "server/convert/offline/", "server/storage/", "server/convert/takeover/",
                                 "server/convert/backup/progress.h", "server/activity/", "server/metrics/page.h"]),
    # Of the API server, only what turns a stored value into its object.
    ("server/undo/", ["base/", "object/", "kv/", "server/undo/", "server/archive/reader/", "server/replica/author.h",
                      "server/activity/printable.h", "server/kube/storage/stored_decoder.h", "server/kube/storage/encryption/"]),
    ("server/cli/controllers/", ["base/", "object/", "net/", "server/", "client/"]),
    ("server/cli/undo/http_api.cc", ["base/", "object/", "net/", "server/", "client/"]),
    ("server/cli/envtest/", ["base/", "net/tls/certificates.h", "server/process/config/", "server/cli/", "server/etcd/version.h",
                             "client/controllers/controller_choice.h", "server/cli/command/serve.h", "server/kube/kube_face.h",
                             "server/process/api/", "server/process/logging/", "server/storage/descriptor.h"]),
    ("server/", ["base/", "object/", "kv/", "watch/", "raft/", "proto/", "net/", "server/"]),
    ("bench/micro/", ["base/", "object/", "raft/", "kv/", "watch/", "proto/", "net/", "server/", "bench/",
                      "tests/lib/checker/"]),
    ("bench/", ["base/", "object/", "proto/", "net/", "client/", "bench/"]),
    ("tests/", [""]),
]

# Inside these directories a layer includes only itself and the layers before it. "." is the directory's own files.
# Every layer is one directory, so no two directories include each other.
LAYERS = {
    "kv/": [".", "auth", "record", "index", "hash", "mvcc"],
    "base/": [".", "crypto"],
    "object/": [".", "model"],
    "object/model/": ["document", "formats", "schema", "codec", "cel", "kinds", "apidocs", "custom", "ownership", "patch"],
    "net/": ["io", "tls", "http", "http2", "grpc", ".", "client"],
    "client/controllers/": ["framework", "deployment", "replicaset", "disruption", "endpoints", "garbagecollector",
                            "namespace", "nodelifecycle", "scheduler", "simulated", "."],
    "server/": ["storage", "replica", "activity", "convert", "archive", "etcd", "health", "metrics", "kube", "undo", "process", ".", "cli"],
    "server/convert/": ["backup", "conversion", "offline", "takeover"],
    "server/process/": ["webui", "keyring", "config", "logging", "startup", ".", "api"],
    "server/replica/": [".", "codec", "lineage", "membership", "peers", "core", "cluster", "time",
                        "timelines", "store", "recovery", "space", "integrity", "damage", "snapshots", "requests", "leases",
                        "apply", "workers", "member"],
    "server/archive/": [".", "bucket", "format", "writer", "reader"],
    "server/undo/": ["history", "plan", "apply"],
    "server/cli/": ["core", "host", "client", "command", "inspect", "past", "member", "cluster", "status", "top", "migrate", "backup",
                    "undo", "chart", "upgrade", "salvage", "certs", "controllers", "envtest", "."],
    "server/cli/migrate/": ["etcd", "api", "."],
    # After k8s.io/apiserver.
    "server/kube/": ["meta", "request", "storage", "selection", "response", "metrics", "allocator", "apiextensions", "webhook",
                     "authentication", "authorization", "flowcontrol", "audit", "admission", "registry", "handlers",
                     "subresources", "controlplane", "."],
    "server/kube/admission/": [".", "quota", "plugins", "webhook", "policy"],
    "object/model/cel/": [".", "library", "program"],
    "server/kube/handlers/": [".", "filters", "proxy", "aggregation", "write"],
    "server/kube/storage/": ["cache", "encryption", "."],
    "object/model/kinds/": [".", "pod", "core", "apps", "batch", "autoscaling", "networking", "storage", "scheduling",
                               "auth", "structural", "apiserver"],
}
# They put an implementation behind a public API.
WIRING = ("kv/store.cc", "server/main.cc", "server/replica/archive_feed.h")

# The store is built without the Kubernetes API, the object model and the controllers. In server/, only these may include them.
API_HEADERS = ("server/kube/", "object/model/", "client/", "server/process/api/", "server/process/webui/api_pages.h",
               "server/process/webui/cluster_sign_ins.h")
API_USERS = ("server/kube/", "server/undo/", "server/process/api/", "server/process/webui/api_pages.",
             "server/process/webui/cluster_sign_ins.", "server/cli/")
STORE_IN_CLI = "server/cli/command/serve."
SERVER_FILES = ("main.cc", "server.cc", "server.h")  # all other sources of server/ are in its directories

# Their subdirectories share one namespace.
SHARED_NAMESPACES = ("kv", "net", "client::controllers", "server::kube", "server::replica", "server::etcd", "server::storage",
                     "server::cli", "server::archive", "server::undo")
# These directories only group others, and add nothing to their namespaces.
GROUPS = re.compile(r"^server/(convert|process)/")
# These libraries are no part of the one in the directory above them, and have a namespace of their own.
LIBRARY_NAMESPACES = {"base/crypto/": "pintle::crypto", "object/model/": "pintle::model"}
# The installed client library is built from these directories, and must not need those libraries.
INSTALLED = ("client/", "net/")
NOT_INSTALLED = (*LIBRARY_NAMESPACES, "base/crc32c.h")

# Third-party headers that only these folders may see.
THIRD_PARTY = [
    (re.compile(r"^(asio|nghttp2/|openssl/(?!sha))"),
     ("net/", "tests/unit/net/", "server/replica/member/replica_loop", "server/replica/peers/",
      "server/convert/backup/sha256", "tests/unit/server/replica/peer_transport_test", "tests/unit/server/replica/peer_stream_test",
      "server/main.cc", "server/server.cc", "base/crypto/", "tests/unit/server/etcd/auth_jwt_test", "tests/fuzz/credentials")),
    (re.compile(r"^openssl/sha"), ("net/", "tests/unit/net/", "server/replica/membership/member_ids")),
    (re.compile(r"^(curl/|expat|zstd)"), ("server/archive/",)),
    (re.compile(r"^isa-l/"), ("base/crc32c.cc", "server/kube/response/gzip_encoder.cc")),
    (re.compile(r"^spdlog/"), ("base/log.cc", "server/process/logging/", "server/cli/", "tests/")),
    (re.compile(r"^CLI/"), ("server/cli/", "bench/", "tests/")),
    (re.compile(r"^leveldb/"), ("server/storage/", "server/convert/conversion/", "tests/")),
    (re.compile(r"^google/protobuf|\.pb\.h$"), ("server/", "client/", "bench/", "tests/", "proto/")),
    (re.compile(r"^(nlohmann|simdjson)"), ("server/", "client/", "bench/", "tests/", "object/", "base/bounded_json.", "base/crypto/")),
]

# What would let a clock, chance or a thread into the deterministic core.
BANNED_IN_CORE = [
    "std::thread", "std::jthread", "std::async", "_clock::now", "absl::Now", "std::random_device", "rand(", "getenv",
    "thread_local", "sleep", "<chrono>",
]
# A view is published to, and a subscription pulled from, other threads: the files that hold the minimum for it.
MUTEX_ALLOWED = re.compile(r"^(kv/guarded\.h$|watch/)")

BANNED_EVERYWHERE = [
    (re.compile(r"\b(etcd|kube)-api(?![\w-])|\bDESIGN\b|(?<!docs/)(?<!]\()\breference/[\w-]+\.md\b"),
     "cites a document that is not in the repository: say the fact, or name a public source"),
    (re.compile(r"\b(TODO|FIXME|XXX)\b"), "leftover marker: do it, or file it"),
    (re.compile(r"\busing namespace std\b"), "using namespace std"),
    (re.compile(r"\bstd::endl\b"), "std::endl flushes: use '\\n'"),
]


# In server/kube: a pattern, the only files that may have it, and what others use instead.
KUBE_CONFINED = [
    (r"local_member\.h", ("storage/store.cc",), "reach the member through Store (storage/store.h)"),
    (r"\bkv::ReadView\b", ("storage/store.", "storage/store_view.", "storage/encryption/plaintext_guard."),
     "read through StoreView, which decrypts"),
    (r"\bCheckRewritable\(", ("storage/", "registry/plan_store.cc"), "replace a stored object with AddRewrite"),
    (r"\bPause\b|\bQueueLast\(", ("flowcontrol/", "handlers/await.", "handlers/watch_stream.cc"),  # a watch has no Call
     "wait with Await (handlers/await.h)"),
    (r"\bOnRoom\(", ("handlers/await.cc",), "wait with AwaitRoom (handlers/await.h)"),
    (r"\bReauthorize\(", ("handlers/await.", "filters.cc"), "Await and Recheck decide when"),
]
# Code that serves a request: it changes threads only in Await, or once it has handed the request on.
KUBE_REQUEST_CODE = re.compile(r"server/kube/(handlers/|subresources/|[^/]*$)")
KUBE_MAY_POST = ("handlers/await.cc", "handlers/filters/offload.cc", "handlers/proxy/relay.cc", "handlers/watch_stream.cc",
                 "kube_face.cc")


def includes(text):
    return re.findall(r'^\s*#\s*include\s*["<]([^">]+)[">]', text, re.M)


def check_layers(path, text):
    if not path.endswith(CODE):
        return []
    allowed = next((may for prefix, may in MAY_INCLUDE if path.startswith(prefix)), None)
    if allowed is None:
        return []
    roots = tuple(dict.fromkeys(p.split("/")[0] + "/" for p, _ in MAY_INCLUDE))
    out = []
    is_codec = re.match(r"object/model/document/(frozen_text|json_write|json_limits)\.", path)
    if path.startswith(("server/kube/", "object/model/")) and not is_codec and re.search(r"(\.|->)dump\(", text):
        out.append(f"{path}: dump() throws on invalid UTF-8: use Dump (object/model/document/json_write.h)")
    if path.startswith(("server/", "client/", "object/")) and not is_codec and re.search(r'[Jj]son::parse\((?!R?")', text):
        out.append(f"{path}: json::parse has no depth limit: use base::ParseJson (base/bounded_json.h), "
                   "or ParseJsonText in the API server")
    if path.startswith("server/") and not path.startswith("server/storage/") and re.search(r'"/(member["/]|pintle")', text):
        out.append(f"{path}: the paths in a data directory are in server/storage/layout.h")
    for inc in includes(text):
        if inc.startswith(roots) and not any(inc.startswith(a) for a in allowed):
            out.append(f"{path}: may not include {inc} (see the include rules in ARCHITECTURE.md)")
        if path.startswith(INSTALLED) and inc.startswith(NOT_INSTALLED) and not inc.startswith("base/crypto/openssl_"):
            out.append(f"{path}: may not include {inc}, which is not installed with the client library")
        for pattern, where in THIRD_PARTY:
            if pattern.search(inc) and not inc.startswith(roots) and not path.startswith(where):
                out.append(f"{path}: {inc} is confined to {', '.join(where)}")
    return out


def layer_of(root, path):
    """The position of `path` in LAYERS[root]; None: it is in a directory that is not listed."""
    rest = path[len(root):].split("/")
    directory = rest[0] if len(rest) > 1 else "."
    return LAYERS[root].index(directory) if directory in LAYERS[root] else None


def check_inner_layers(path, text):
    if not path.endswith(CODE) or path in WIRING:
        return []
    out = []
    for root in filter(path.startswith, LAYERS):
        own = layer_of(root, path)
        if own is None:
            out.append(f"{path}: its directory has no place in LAYERS (tests/tidy/rules.py)")
            continue
        out += [f"{path}: may not include {inc}, which is in a higher layer of {root}" for inc in includes(text)
                if inc.startswith(root) and (layer_of(root, inc) or 0) > own]
    return out


def check_store_stands_alone(path, text):
    if not path.startswith("server/") or not path.endswith(CODE):
        return []
    if path.count("/") == 1 and path.removeprefix("server/") not in SERVER_FILES:
        return [f"{path}: move it into one of the directories of server/"]
    if path.startswith(API_USERS) and not path.startswith(STORE_IN_CLI):
        return []
    return [f"{path}: may not include {inc}: the store reaches the API only through server/process/kubernetes_api.h"
            for inc in includes(text) if inc.startswith(API_HEADERS)]


def strip_code(text):
    """Blanks comments, string and character literals (keeps line breaks), so that braces and words can be counted."""
    pattern = re.compile(
        r'//[^\n]*|/\*.*?\*/|R"([^(\s]*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', re.S)

    def blank(match):
        piece = match.group(0)
        if piece.startswith("'") and match.start() > 0 and text[match.start() - 1].isalnum():
            return piece  # a digit separator, 1'000
        return re.sub(r"[^\n]", " ", piece)

    return pattern.sub(blank, text)


def functions(text):
    """(first line, number of lines, head) of every function body, found by counting braces."""
    code = strip_code(text)
    code = re.sub(r"^[ \t]*#(?:[^\n]*\\\n)*[^\n]*", lambda m: re.sub(r"[^\n]", " ", m.group(0)), code, flags=re.M)
    depth_kinds, start, statement, found = [], 0, [], []
    line = 1
    for ch in code:
        if ch == "\n":
            line += 1
        if ch == "{":
            head = "".join(statement).strip()
            inside = any(kind == "function" for kind, _, _ in depth_kinds)
            container = re.search(r"\b(namespace|class|struct|union|enum)\b[^()]*$", head) or head.startswith("extern")
            is_function = not inside and not container and "(" in head
            first = line - "".join(statement).lstrip().count("\n")
            depth_kinds.append(("function" if is_function else "block", first, head))
            statement = []
        elif ch == "}":
            if depth_kinds:
                kind, first, head = depth_kinds.pop()
                if kind == "function":
                    found.append((first, line - first + 1, (head.split("(")[0].split() or ["?"])[-1]))
            statement = []
        elif ch == ";":
            statement = []
        else:
            statement.append(ch)
    return found


def check_sizes(path, text):
    if not path.endswith(CODE + (".py",)):
        return []
    out = []
    count = text.count("\n")
    if count > FILE_LIMIT:
        out.append(f"{path}: {count} lines, the limit is {FILE_LIMIT}: split it")
    if path.endswith(CODE):
        for first, length, name in functions(text):
            if length > FUNCTION_LIMIT:
                out.append(f"{path}:{first}: {name} has {length} lines, the limit is {FUNCTION_LIMIT}: split it")
    return out


def check_core_is_pure(path, text):
    if not path.startswith(tuple(f + "/" for f in CORE)) or not path.endswith(CODE):
        return []
    code = strip_code(text)
    out = [f"{path}: '{word}' has no place in the deterministic core" for word in BANNED_IN_CORE if word in code]
    if not MUTEX_ALLOWED.match(path) and re.search(r"std::(shared_|recursive_)?mutex|absl::Mutex", code):
        out.append(f"{path}: a mutex has no place here")
    hash_maps = re.findall(r"(?:flat_hash_map|flat_hash_set|unordered_map|unordered_set)<[^;]*>\s+(\w+)", code)
    for name in hash_maps:
        if re.search(rf"for\s*\([^;)]*:\s*{name}\s*\)", code):
            out.append(f"{path}: iterates over the hash map {name}: its order differs between members")
    return out


def check_namespace(path, text):
    if not path.endswith(CODE) or path.startswith(("tests/", "bench/")):
        return []
    folder = "::".join(["pintle"] + GROUPS.sub("server/", path).split("/")[:-1])
    shared = [f"pintle::{part}" for part in SHARED_NAMESPACES if folder.startswith(f"pintle::{part}::")]
    for directory, namespace in LIBRARY_NAMESPACES.items():
        if path.startswith(directory):
            folder = namespace
    if folder in [f"pintle::server::{part}" for part in ("api", "config", "logging", "startup")]:
        shared.append("pintle::server")
    without_declarations = re.sub(r"^namespace [\w:]+ \{\n(class \w+;\n)+\}", "", text, flags=re.M)
    top = re.findall(r"^namespace (pintle[\w:]*)", without_declarations.replace("::inline object", "::object"), re.M)
    wrong = [n for n in top if n != folder and n not in shared and not n.startswith(folder + "::")
             and not (folder == "pintle::server" and n == "pintle")]
    return [f"{path}: namespace {n}, but the folder says {folder}" for n in wrong]


def check_header(path, text):
    if not path.endswith(".h"):
        return []
    out = []
    if "#pragma once" not in text:
        out.append(f"{path}: no #pragma once")
    if "absl::string_view" in text:
        out.append(f"{path}: absl::string_view is a type of its own here: std::string_view in interfaces")
    if not path.startswith("tests/") and not text.lstrip().startswith("//"):
        out.append(f"{path}: a public header begins with a comment that says what it is for")
    return out


# Certificates, tokens, and times that another process has recorded or will read.
COMPUTES_WITH_DATES = ("/controllers_process.cc", "/join_command.cc", "/metrics_store.cc", "/own_facts.cc", "/recover.cc",
                       "/s3_client.cc", "/serve.cc", "/tls_policies.cc", "/http_api.cc", "/cluster/tokens.cc", "/member_token_gate.cc")


def check_wall_clock(path, text):
    if not path.startswith(("server/", "net/")) or not path.endswith(CODE) or path.endswith(COMPUTES_WITH_DATES):
        return []
    if re.search(r"absl::Now\(\)\s*[-+<>]|[-<>]=?\s*absl::Now\(\)", strip_code(text)):
        return [f"{path}: an interval uses base::MonotonicNow(); for a date, see COMPUTES_WITH_DATES"]
    return []


# A pattern, the only files of the product that may have it, and the reader that others use.
READERS = [
    (r'\bi?fstream\b(?!>)|\bfopen\(.*"rb?"|YAML::LoadFile', ("base/small_file.cc", "server/process/logging/rotating_file.cc"),
     "base/small_file.h"),
    (r"absl::ParseDuration", ("base/go_duration.cc",), "base/go_duration.h"),
    (r'"unixs\b|(==|starts_with\() ?"unix"', ("base/address.cc", "server/process/config/config.h"), "base/address.h"),
    # Admission's file has a user per host. The shared reader would make a sole user the default for all webhooks.
    (r'"current-context"', ("object/kubeconfig.cc", "server/kube/webhook/kubeconfig.cc"), "object/kubeconfig.h"),
]


def check_readers(path, text):
    if path.startswith(("tests/", "bench/")) or not path.endswith(CODE):
        return []
    code = re.sub(r"(^|\s)//.*", "", text)
    return [f"{path}: {found.group()}: use {reader}" for pattern, files, reader in READERS
            if path not in files and (found := re.search(pattern, code))]


# A command in backticks that is still open where its string ends, and the value that follows.
OPEN_COMMAND = re.compile(r'`(?:pintle|etcdctl|etcdutl|kubectl|helm|systemctl|journalctl) [^`"]*[ =]"\s*[,+]\s*([^,;]*)')
NEEDS_NO_QUOTES = re.compile(r"ShellWord|absl::Hex|revision|series")


def check_quoting(path, text):
    if not path.startswith(("server/", "client/")) or not path.endswith(CODE):
        return []
    code = re.sub(r'"\s*\n\s*"', "", re.sub(r"(^|\s)//.*", "", text))
    unquoted = [value for value in OPEN_COMMAND.findall(code) if not NEEDS_NO_QUOTES.search(value)]
    by_hand = re.findall(r"""\{"'", "'[^"]*"\}|export \w+='%s'""", code)
    return [f"{path}: {found}: use base::ShellWord or YamlText" for found in unquoted + by_hand]


def check_words(path, text):
    if path.startswith("tests/tidy/"):
        return []
    out = []
    for number, line in enumerate(text.splitlines(), 1):
        if path.endswith(CODE + (".py", ".txt", ".md", ".cmake", ".yaml")) or "." not in path.rsplit("/", 1)[-1]:
            for pattern, why in BANNED_EVERYWHERE:
                if pattern.search(line):
                    out.append(f"{path}:{number}: {why}")
        if path.endswith(CODE) and len(line) > LINE_LIMIT:
            out.append(f"{path}:{number}: {len(line)} columns, the limit is {LINE_LIMIT}")
    return out


def check_kube_seams(path, text):
    root = "server/kube/"
    if not path.startswith(root) or not path.endswith(CODE):
        return []
    own, code = path[len(root):], strip_code(text) + "\n".join(includes(text))
    out = [f"{path}: {found.group()}: {advice}" for pattern, files, advice in KUBE_CONFINED
           if not own.startswith(files) and (found := re.search(pattern, code))]
    if KUBE_REQUEST_CODE.match(path) and own not in KUBE_MAY_POST and re.search(r"(\.|->)Post\(", code):
        out.append(f"{path}: Post: a request waits with Await or Yield (handlers/await.h)")
    if own.startswith("controlplane/") and "task_runner" not in own and re.search(r"(\.|->)After\(", code):
        out.append(f"{path}: After: recurring work is a Task (controlplane/control_plane.cc)")
    return out


def anchors(text):
    """Those of a Markdown file's headings, as GitHub derives them."""
    headings = re.findall(r"^#+ (.*)", re.sub(r"(?ms)^ *```.*?^ *```", "", text), re.M)
    return {re.sub(r"[^\w -]", "", re.sub(r"\]\(.*?\)", "", heading)).lower().replace(" ", "-") for heading in headings}


def links(path, text):
    """(file, anchor) of every relative link in a Markdown file."""
    found = re.findall(r"\]\(([^)#\s:]*)(?:#([^)]*))?\)", text) if path.endswith(".md") else []
    return [(posixpath.normpath(posixpath.join(posixpath.dirname(path), target)) if target else path, anchor)
            for target, anchor in found]


def check_links(path, text, exists, read):
    """Relative links in Markdown lead to a file, and to a heading in it."""
    out = []
    for target, anchor in links(path, text):
        if not exists(target):
            out.append(f"{path}: link to {target}, which is not there")
        elif anchor and target.endswith(".md") and anchor not in anchors(read(target)):
            out.append(f"{path}: link to {target}#{anchor}, which is no heading there")
    return out


def check_manual(path, text):
    """An operator never needs a design record. Only the manual's index names them."""
    if not re.fullmatch(r"docs/[a-z0-9-]+\.md", path):
        return []
    return [f"{path}: link to the design record {target}: state the fact in the manual"
            for target, _ in links(path, text) if target.startswith("docs/decisions/")]


RULES = [check_layers, check_inner_layers, check_store_stands_alone, check_sizes, check_core_is_pure, check_namespace, check_header,
         check_words, check_kube_seams, check_wall_clock, check_readers, check_quoting, check_python, check_manual]
