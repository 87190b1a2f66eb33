#!/usr/bin/env python3
"""Shows that every rule of rules.py can fail, and that it leaves good code alone."""

import itertools
import os
import unittest

import option_rules
import rules


def body(lines):
    return "int Long(int x) {\n" + "  ++x;\n" * (lines - 2) + "}\n"


class RulesCanFail(unittest.TestCase):
    def fails(self, rule, path, text):
        self.assertTrue(rule(path, text), f"{rule.__name__} accepted {text!r}")

    def passes(self, rule, path, text):
        self.assertEqual(rule(path, text), [])

    def test_the_object_model_stands_alone(self):
        self.fails(rules.check_layers, "object/model/kinds/x.cc", '#include "server/kube/meta/user.h"')
        self.fails(rules.check_layers, "client/x.cc", '#include "object/model/document/json.h"')
        self.fails(rules.check_layers, "net/x.cc", '#include "base/crc32c.h"')
        self.fails(rules.check_inner_layers, "object/x.cc", '#include "object/model/document/json.h"')
        self.fails(rules.check_namespace, "object/model/kinds/x.cc", "namespace pintle::server::kube {")
        self.passes(rules.check_namespace, "object/model/cel/library/x.cc", "namespace pintle::model::cel {")

    def test_the_store_stands_alone(self):
        rule = rules.check_store_stands_alone
        for path in ("server/server.cc", "server/process/config/x.h", "server/process/x.cc", "server/process/webui/overview.cc",
                     "server/etcd/kubernetes/x.cc", "server/cli/command/serve.cc"):
            for header in ("server/kube/kube_face.h", "object/model/document/json.h", "client/json.h",
                           "server/process/api/embedded_api.h", "server/process/webui/api_pages.h"):
                self.fails(rule, path, f'#include "{header}"')
        self.passes(rule, "server/server.cc", '#include "server/process/kubernetes_api.h"')
        self.passes(rule, "server/process/api/x.cc", '#include "server/kube/kube_face.h"')
        self.fails(rule, "server/loose.cc", "")

    def test_the_replica_knows_no_kubernetes_keys(self):
        self.fails(rules.check_layers, "server/replica/space/x.cc", '#include "object/storage_key.h"')
        self.fails(rules.check_layers, "server/replica/space/x.cc", '#include "server/etcd/kubernetes/kind_filter.h"')
        self.passes(rules.check_layers, "server/etcd/kubernetes/x.cc", '#include "object/storage_key.h"')

    def test_kube_seams(self):
        for path, text in (("admission/x.cc", '#include "server/replica/local_member.h"'),
                           ("registry/x.h", "void F(const kv::ReadView& view);"),
                           ("controlplane/x.cc", "CheckRewritable(stored);"),
                           ("controlplane/x.cc", "timer_ = executor.After(delay, work);"),
                           ("handlers/x.cc", "Pause pause(ticket);"),
                           ("handlers/x.cc", "exchange.OnRoom(0, work);"),
                           ("subresources/x.cc", "call->executor().Post(work);"),
                           ("x_pages.cc", "worker->Post(work);")):
            self.fails(rules.check_kube_seams, "server/kube/" + path, text)
        self.passes(rules.check_kube_seams, "server/kube/handlers/await.cc", "home.Post(work); Pause pause(ticket);")

    def test_layers(self):
        self.fails(rules.check_layers, "server/cli/x.cc", 'auto path = data_dir + "/member/lock";\n')
        self.fails(rules.check_layers, "raft/x.cc", '#include "kv/store.h"\n')
        self.fails(rules.check_layers, "net/x.cc", '#include "object/path.h"\n')
        self.fails(rules.check_layers, "object/x.cc", '#include "net/http/http.h"\n')
        self.fails(rules.check_layers, "kv/x.cc", "#include <asio.hpp>\n")
        self.fails(rules.check_layers, "kv/x.cc", "#include <leveldb/db.h>\n")
        self.fails(rules.check_layers, "client/x.cc", '#include "server/replica/local_member.h"\n')
        self.fails(rules.check_layers, "raft/x.cc", '#include "proto/etcd/rpc.pb.h"\n')
        self.fails(rules.check_layers, "server/x.cc", "auto value = nlohmann::json::parse(text);\n")
        self.passes(rules.check_layers, "watch/x.cc", '#include "kv/types.h"\n#include <vector>\n')

    def test_inner_layers(self):
        self.fails(rules.check_inner_layers, "server/server.cc", '#include "server/cli/host/installation.h"\n')
        self.fails(rules.check_inner_layers, "net/io/x.cc", '#include "net/http/http.h"\n')
        self.fails(rules.check_inner_layers, "kv/x.h", '#include "kv/mvcc/txn.h"\n')
        self.fails(rules.check_inner_layers, "server/process/keyring/x.cc", '#include "server/process/config/config.h"\n')
        self.fails(rules.check_inner_layers, "server/replica/core/x.cc", '#include "server/replica/workers/driver.h"\n')
        self.fails(rules.check_inner_layers, "net/unlisted/x.cc", "")
        self.passes(rules.check_inner_layers, "net/client/x.cc", '#include "net/server.h"\n#include "net/io/dial.h"\n')
        self.passes(rules.check_inner_layers, "kv/auth/x.h", '#include "kv/types.h"\n')

    def test_no_two_directories_may_include_each_other(self):
        for root, layers in rules.LAYERS.items():
            for pair in itertools.combinations(layers, 2):
                lower, higher = (os.path.normpath(f"{root}{layer}/x.h") for layer in pair)
                self.fails(rules.check_inner_layers, lower, f'#include "{higher}"\n')

    def test_sizes(self):
        self.fails(rules.check_sizes, "kv/x.cc", "\n" * 801)
        self.fails(rules.check_sizes, "kv/x.cc", "namespace a {\n" + body(71) + "}\n")
        self.fails(rules.check_sizes, "kv/x.h", "class A {\n public:\n" + body(71) + "};\n")
        self.passes(rules.check_sizes, "kv/x.cc", "namespace a {\n" + body(70) + "}\n" + body(60))
        self.passes(rules.check_sizes, "kv/x.cc", "enum class E {\n" + "  kA,\n" * 90 + "};\n")

    def test_core_is_pure(self):
        self.fails(rules.check_core_is_pure, "raft/x.cc", "auto t = absl::Now();")
        self.fails(rules.check_core_is_pure, "kv/x.cc", "std::mutex m;")
        self.fails(rules.check_core_is_pure, "kv/x.h",
                   "absl::flat_hash_map<int, int> m_;\nvoid F() { for (auto& [a, b] : m_) {} }")
        self.passes(rules.check_core_is_pure, "raft/x.cc", "// never absl::Now() here\nint x = 1'000;")
        self.passes(rules.check_core_is_pure, "server/x.cc", "auto t = absl::Now();")

    def test_namespace(self):
        self.fails(rules.check_namespace, "kv/x.cc", "namespace pintle::raft {\n}")
        self.passes(rules.check_namespace, "server/etcd/x.cc", "namespace pintle::server::etcd {\n}")

    def test_header(self):
        self.fails(rules.check_header, "kv/x.h", "// Says what.\nint x;\n")
        self.fails(rules.check_header, "kv/x.h", "#pragma once\n")
        self.fails(rules.check_header, "kv/x.h", "// Says what.\n#pragma once\nvoid F(absl::string_view);\n")
        self.passes(rules.check_header, "kv/x.h", "// Says what.\n#pragma once\n")

    def test_wall_clock(self):
        self.fails(rules.check_wall_clock, "server/x.cc", "auto deadline = absl::Now() + kTimeout;")
        self.fails(rules.check_wall_clock, "net/x.cc", "if (deadline <= absl::Now()) return;")
        self.passes(rules.check_wall_clock, "server/x.cc", "Origin origin{.time = absl::Now()};")

    def test_readers(self):
        for text in ("std::ifstream file(path);", 'fopen(path, "r");', "absl::ParseDuration(text, &d);", 'scheme == "unix"',
                     'node["current-context"]'):
            self.fails(rules.check_readers, "server/x.cc", text)
        self.passes(rules.check_readers, "server/x.cc", "#include <fstream>\nstd::ofstream file(path);  // no ifstream")
        self.passes(rules.check_readers, "base/small_file.cc", "std::ifstream file(path);")

    def test_quoting(self):
        for text in ('StrCat("Run `pintle member "\n  "remove ", name, "`.");', """StrReplaceAll(text, {{"'", "''"}});"""):
            self.fails(rules.check_quoting, "server/x.cc", text)
        self.passes(rules.check_quoting, "server/x.cc", 'StrCat("Run `pintle member remove ", base::ShellWord(name), "`.");')

    def test_words(self):
        self.fails(rules.check_words, "kv/x.cc", "// TO" + "DO: later\n")
        self.fails(rules.check_words, "kv/x.cc", "x" * 130)
        self.passes(rules.check_words, "kv/x.cc", "int x;\n")

    def test_python(self):
        for text in ("sys.path.insert(0, here)", "http.client.HTTPSConnection(host)", "urlopen(url)", "ssl.create_default_context()",
                     "class Local(http.client.HTTPConnection): pass", "run(command, timeout=10)", "child.wait(5)",
                     "def ask(path, seconds=0.5): pass", "def ask(*, timeout=5): pass", "end = time.monotonic() + 30",
                     "etcdctl('--command-timeout=3s')", "shell('kubectl wait --timeout 2m')",
                     "from tests.e2e.api.test_kubectl import Helper"):
            self.fails(rules.check_python, "tests/e2e/api/test_x.py", text)
        self.fails(rules.check_python, "bench/x", "#!/usr/bin/env python3\nsys.path[:0] = [here]")
        self.fails(rules.check_python, "tests/lib/x.py", "child.wait(5)")
        self.passes(rules.check_python, "tests/lib/x.py", "http.client.HTTPSConnection(host, timeout=DEADLINE)")
        self.passes(rules.check_python, "tests/e2e/api/test_x.py", "select.select([a], [], [], 0); ', '.join(names)")

    def test_fixture_options(self):
        flags = option_rules.member_flags(['      {"bcrypt-cost", "10",\n      DurationFlag("api-event-ttl", "1h",'])

        def rule(path, text):
            return option_rules.check_fixture_options(path, text, "| `--bcrypt-cost`, `wal` |", flags)
        self.fails(rule, "tests/unit/server/kube/harness.h", "options.event_ttl = absl::ZeroDuration();")
        self.fails(rule, "tests/unit/kv/store_fixture.h", "StoreOptions options_{.compaction_slice = 3};")
        self.fails(rule, "tests/lib/cluster.py", 'extra = ("--api-event-ttl=1s",)')
        self.fails(rule, "tests/lib/api_server.py", '["--api-flags-from=x", "--event-ttl=1s"]')
        self.passes(rule, "tests/lib/cluster.py", '("--bcrypt-cost=4", "--json")')
        self.passes(rule, "tests/sim/sim_member.cc", 'options.wal.sector_bytes = 512; options.data_dir = "d";')
        self.passes(rule, "tests/e2e/api/test_events.py", '"--api-event-ttl=1s"')

    def test_links(self):
        files = {"README.md": "# The `top` command's rows\n```sh\n# On m1\n```\n", "docs/a.md": "## Here\n"}

        def rule(path, text):
            return rules.check_links(path, text, files.__contains__, files.get)
        for link in ("../nowhere.md", "../README.md#top", "../README.md#on-m1", "#elsewhere"):
            self.fails(rule, "docs/a.md", f"[x]({link})")
        for link in ("../README.md", "../README.md#the-top-commands-rows", "#here", "https://example.com/a.md#b"):
            self.passes(rule, "docs/a.md", f"[x]({link})")

    def test_manual(self):
        self.fails(rules.check_manual, "docs/undo.md", "[why](decisions/0042-undo.md#order)")
        self.passes(rules.check_manual, "docs/README.md", "[decisions](decisions/README.md)")
        self.passes(rules.check_manual, "docs/formats/wal.md", "[why](../decisions/0025-disk-writes.md)")


if __name__ == "__main__":
    unittest.main()
