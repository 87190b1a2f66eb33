"""A keyring of several members is rejected on an unrelated single member's data, and accepted on a cluster of one that is
intended; and what else a keyring implies. Runs in a network namespace, because a keyring implies the default ports."""

import json
import os
import re
import signal
import socket
import time
import unittest
from pathlib import Path

from tests.lib.deadline import wait_for
from tests.lib.etcd import Gateway, encoded
from tests.lib.etcd_servers import ServerTest, files_in, tools_of
from tests.lib.machines import can_make_them, enter
from tests.lib.member import wait_ready
from tests.lib.metrics import scrape
from tests.lib.pki import NEW_KEY, openssl
from tests.lib.processes import BINARY, Process, main, pintle, run

PEER = "https://127.0.0.1:2380"
METRICS = "http://127.0.0.1:2381"


@unittest.skipUnless(can_make_them(), "needs root and network namespaces")
class KeyringDataTest(ServerTest):
    @classmethod
    def setUpClass(cls):
        cls.tools = tools_of("3.5")
        enter()

    def setUp(self):
        super().setUp()
        pintle("certs", "--out", self.folder, "m1=127.0.0.1", "m2=127.0.0.2", "m3=127.0.0.3")
        self.keyring = "--keyring=" + self.path("m1.keyring")

    def start(self, data, *flags, binary=BINARY):
        """Returns once it has a quorum by itself."""
        process = Process(data, self.folder, [binary, "--data-dir=" + self.path(data), "--election-timeout=500",
                                              "--listen-metrics-urls=" + METRICS, *flags])
        process.start()
        self.addCleanup(process.stop)
        wait_ready(process, METRICS, data_dir=self.path(data) if binary == BINARY else None)
        return process

    def rejected(self, data):
        before = files_in(self.path(data))
        done = pintle("--data-dir=" + self.path(data), self.keyring, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "unrelated single member.*pintle snapshot save")
        self.assertEqual(files_in(self.path(data)), before)
        return done.stderr

    def test_with_the_api_disabled_a_member_leaves_kubernetes_objects_alone(self):
        pintle("certs", "--out", self.path("alone"), "m1=127.0.0.1")
        flags = ("--keyring=" + self.path("alone/m1.keyring"), "--listen-client-urls=http://127.0.0.1:2379",
                 "--advertise-client-urls=http://127.0.0.1:2379")
        store = Gateway("http://127.0.0.1:2379")

        def keys():
            return int(store.must("kv/range", {"key": encoded("/"), "range_end": encoded("0"), "count_only": True})["count"])
        for number, more in enumerate(([], ["--api-listen-url=https://127.0.0.1:6443"])):
            member = self.start("m1", *flags, *more, "--api-enabled=false")
            if number == 0:  # the sign of a store that Kubernetes uses
                store.put("/registry/namespaces/default", '{"kind":"Namespace","apiVersion":"v1","metadata":{"name":"default"}}')
            self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", 6443))
            self.assertEqual(keys(), 1)
            member.stop()
        self.start("m1", *flags)
        wait_for("the API's default objects", lambda: keys() > 1)

    def test_commands_tell_of_a_disabled_api(self):
        for n in (3, 2, 1):
            Path(self.path(f"m{n}.yaml")).write_text(json.dumps({
                "data-dir": self.path(f"m{n}"), "keyring": self.path(f"m{n}.keyring"), "api-enabled": n == 3,
                "listen-peer-urls": f"https://127.0.0.{n}:2380", "listen-metrics-urls": f"http://127.0.0.{n}:2381",
                "listen-client-urls": f"https://127.0.0.{n}:2379", "advertise-client-urls": f"https://127.0.0.{n}:2379"}))
            config = "--config-file=" + self.path(f"m{n}.yaml")
            process = Process(f"m{n}", self.folder, [BINARY, config])
            process.start()
            self.addCleanup(process.stop)
        wait_ready(process, METRICS, data_dir=self.path("m1"))
        wait_for("the warning", lambda: "differ in api-enabled" in pintle("status", config, check=False).stdout)
        for command in ("kubeconfig", "web-ui"):
            done = pintle(command, config, check=False)
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertRegex(done.stderr, "api-enabled is false.* --keyring and --server")
        done = pintle("kubeconfig", "--keyring=" + self.path("m1.keyring"), "--server=https://127.0.0.3:6443")
        self.assertIn("https://127.0.0.3:6443", done.stdout)

    def test_members_that_listen_on_one_address_form_one_cluster(self):
        for n in (3, 2, 1):
            process = Process(f"m{n}", self.folder, [
                BINARY, "--data-dir=" + self.path(f"m{n}"), "--keyring=" + self.path(f"m{n}.keyring"),
                f"--listen-peer-urls=https://127.0.0.{n}:2380", f"--listen-metrics-urls=http://127.0.0.{n}:2381",
                f"--listen-client-urls=https://127.0.0.{n}:2379", f"--advertise-client-urls=https://127.0.0.{n}:2379",
                f"--api-listen-url=https://127.0.0.{n}:6443"])
            process.start()
            self.addCleanup(process.stop)
        wait_ready(process, METRICS, data_dir=self.path("m1"))
        metrics = scrape(METRICS)
        self.assertEqual(sum(series.startswith("etcd_network_known_peers{") for series in metrics), 3)
        expiries = [(series.split('"')[1], at) for series, at in metrics.items()
                    if series.startswith("pintle_certificate_expiration_timestamp_seconds{")]
        self.assertEqual({name: round((at - time.time()) / (365 * 86400)) for name, at in expiries},
                         {"etcd CA": 10, "Kubernetes CA": 10, "client port certificate": 1, "peer port certificate": 1,
                          "API port certificate": 1})

    def test_a_member_list_that_cannot_apply_founds_no_cluster_of_one(self):
        for data, flags in (("port", ["--listen-peer-urls=https://127.0.0.1:12380"]),
                            ("name", ["--listen-peer-urls=" + PEER, "--name=a"]),
                            ("advertised", ["--initial-advertise-peer-urls=" + PEER])):
            done = pintle("--data-dir=" + self.path(data), self.keyring, *flags, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, "would found a cluster of its own.*--initial-cluster")
            self.assertFalse(os.path.exists(self.path(data)))

    def log_of(self, *flags):
        process = self.start("data", "--name=m1", *flags)
        process.stop()
        log = process.log()
        os.remove(process.log_file)
        return log

    def own_certificate(self):
        openssl("req", "-x509", *NEW_KEY, "-subj", "/CN=own", "-out", self.path("own.crt"), "-keyout", self.path("own.key"))
        return self.path("own.crt"), self.path("own.key")

    def test_an_api_without_a_certificate_is_reported(self):
        certificate, key = self.own_certificate()
        flags = ["--api-listen-url=https://127.0.0.1:6443", "--api-client-ca-file=" + certificate]
        self.assertIn("API has no certificate", self.log_of(*flags))
        self.assertNotIn("API has no certificate", self.log_of(*flags, "--cert-file=" + certificate, "--key-file=" + key))

    def test_an_address_that_is_not_advertised_is_warned_about(self):
        with open(self.path("pintle.yaml"), "w", encoding="utf-8") as file:
            json.dump({"keyring": self.path("m1.keyring"), "data-dir": self.path("data"), "initial-cluster": "m1=" + PEER,
                       "initial-advertise-peer-urls": PEER, "listen-metrics-urls": METRICS,
                       "listen-client-urls": "https://127.0.0.1:2379"}, file)
        self.assertIn("set advertise-client-urls", self.log_of("--config-file=" + file.name))

    def test_unrelated_data_is_rejected_and_can_be_kept_as_advised(self):
        self.start("data").stop(signal.SIGKILL)
        self.rejected("data")
        single = self.start("data")
        pintle("snapshot", "save", self.path("backup"), "--endpoints=127.0.0.1:2379")
        gateway = Gateway("http://127.0.0.1:2379")
        added = gateway.must("cluster/member/add", {"peerURLs": ["http://127.0.0.1:2390"], "isLearner": True})
        gateway.must("cluster/member/remove", {"ID": added["member"]["ID"]})
        single.stop()
        self.rejected("data")
        self.start("data", self.keyring, "--initial-cluster=m1=" + PEER).stop()
        for program in (BINARY, self.tools.offline):
            restored = os.path.basename(program)
            run(program, "snapshot", "restore", self.path("backup"), "--data-dir=" + self.path(restored), "--name=m1",
                "--initial-cluster=m1=" + PEER, "--initial-advertise-peer-urls=" + PEER)
            self.start(restored, self.keyring, "--listen-peer-urls=" + PEER).stop()
            self.start(restored, self.keyring).stop()

    def test_restore_without_cluster_flags_is_rejected_and_the_advice_names_them(self):
        single = self.start("data")
        pintle("snapshot", "save", self.path("backup"), "--endpoints=127.0.0.1:2379")
        single.stop()
        pintle("snapshot", "restore", self.path("backup"), "--data-dir=" + self.path("bare"))
        flags = re.search("`pintle snapshot restore FILE --data-dir=NEW ([^`]*)`", self.rejected("bare"))[1].split()
        self.assertEqual(flags, ["--name=m1", f"--initial-cluster=m1={PEER},m2=https://127.0.0.2:2380,m3=https://127.0.0.3:2380",
                                 "--initial-advertise-peer-urls=" + PEER])

    def test_single_etcd_is_rejected_before_and_after_its_migration(self):
        for binary in (self.tools.etcd, BINARY):
            self.start("data", binary=binary).stop()
            self.rejected("data")

    def test_single_member_may_grow_its_own_keyring_but_not_take_another(self):
        own = "--keyring=" + self.path("own/m1.keyring")
        pintle("certs", "--out", self.path("own"), "m1=127.0.0.1")
        self.start("data", own).stop()
        self.rejected("data")
        pintle("certs", own, "--out", self.path("grown"), "m1=127.0.0.1", "m2=127.0.0.2")
        self.start("data", "--keyring=" + self.path("grown/m1.keyring"))

    def test_shrunken_cluster_starts(self):
        pintle("member", "start-empty", "--", "--data-dir=" + self.path("data"), self.keyring)
        self.start("data", self.keyring, "--force-new-cluster", "--accept-data-loss").stop()
        self.start("data", self.keyring)


if __name__ == "__main__":
    main()
