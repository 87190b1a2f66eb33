"""What the Helm chart's pods do by themselves: the keyring, the password, scaling, restores and backups.

Exit status 77: it cannot create namespaces, or has no conda."""

import json
import os
import shutil
import signal
import sys
import tempfile
import unittest
from pathlib import Path

from tests.e2e.operations import chart_pods
from tests.lib import http1, machines, timers
from tests.lib.deadline import wait_for
from tests.lib.etcd import Gateway, encoded, etcdctl
from tests.lib.member import is_ready
from tests.lib.pki import Authority, client_tls
from tests.lib.processes import BINARY, Process, main, pintle, temporary_directory
from tests.upstream.nodes.real_nodes import conda


def setUpModule():
    timers.shorten(unittest.addModuleCleanup, {"chart.stop_pause": 0.1, "archive.segment": 0.5})


def url(i, scheme="http"):
    return f"{scheme}://store-{i}.store-members.default.svc:2379"


class ChartTest(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_directory(self.addCleanup)
        self.release = chart_pods.Release(self.folder, self.addCleanup)

    def members(self):
        return sorted(each.get("name", "") for each in Gateway(url(0)).must("cluster/member/list")["members"])

    def assert_all_have(self, **keys):
        for i in self.release.pods:
            self.assertEqual({key: Gateway(url(i)).get(key) for key in keys}, keys)


class Credentials(ChartTest):
    def test_the_keyring_is_generated_once(self):
        release = self.release
        release.apply(replicas=1)
        self.assertEqual(release.run_keyring_job()[0], 0)
        first = release.secret("store-keyrings")
        self.assertEqual(release.run_keyring_job(), (0, "The Secret exists; nothing to do.\n"))
        self.assertEqual(release.secret("store-keyrings"), first)
        for account, verb, target in (("keyring", "create", "secrets"), ("keyring", "get", "secrets/other"),
                                      ("members", "get", "secrets/store-keyrings"), ("members", "patch", "statefulsets/store")):
            self.assertEqual(release.kubectl("auth", "can-i", verb, target, f"--as=system:serviceaccount:default:store-{account}",
                                             check=False).stdout, "no\n")
        release.roll_out(replicas=1)
        files = f"{self.folder}/store-0-secret"
        Gateway(url(0, "https"), client_tls((f"{files}/tls.crt", f"{files}/tls.key"), f"{files}/ca.crt")).put("k", "v")
        self.assertEqual(Gateway(url(0, "https"), client_tls(ca=f"{files}/ca.crt")).request("kv/range")[0], 0)

        release.kubectl("delete", "secret", "store-keyrings")
        for ready, status in ((1, 1), (0, 0)):
            release.kubectl("patch", "statefulset", "store", "--subresource=status", "--type=merge",
                            "--patch", json.dumps({"status": {"replicas": 1, "readyReplicas": ready}}))
            self.assertEqual(release.run_keyring_job()[0], status)
        release.kill(0)
        release.start(0)
        release.wait_for_log(0, "created with another keyring")

    def log_in(self, password, i=0, scheme="http", tls=None):
        status, value = Gateway(url(i, scheme), tls).request("auth/authenticate", {"name": "root", "password": password})
        return status == 200 and Gateway(url(i, scheme), tls, value["token"])

    def set_password(self, password):
        self.release.kubectl("apply", "--filename=-", stdin=json.dumps(
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "root"}, "data": {"password": encoded(password)}}))

    def test_a_password_replaces_the_certificate_and_follows_its_secret(self):
        release, values = self.release, {"replicas": 1, "auth": {"rootPasswordSecret": "root"}}
        release.apply(**values)
        release.run_keyring_job()
        for password in ("first:one", "second"):
            self.set_password(password)
            release.kill(*release.pods)
            release.roll_out(**values)
            tls = client_tls(ca=f"{self.folder}/store-0-secret/ca.crt")
            wait_for("a login", lambda password=password, tls=tls: self.log_in(password, 0, "https", tls)).put("k", "v")
        self.assertFalse(self.log_in("first:one", 0, "https", tls))
        self.assertIn("user name is empty", str(Gateway(url(0, "https"), tls).request("kv/range", {"key": encoded("k")})))
        certificate, key = Authority(self.folder, "other").sign("root", "root")
        self.assertIn("user name is empty", etcdctl(
            f"--cacert={self.folder}/store-0-secret/ca.crt", f"--cert={certificate}", f"--key={key}", "get", "k",
            endpoints=url(0, "https"), check=False).stderr)

    def test_clients_without_a_certificate_are_rejected_until_authentication_is_enabled(self):
        machine = self.release.machines[0]
        member = Process("member", self.folder, machine.inside(
            BINARY, f"--data-dir={self.folder}/data", "--client-cert-optional", "--listen-client-urls=http://0.0.0.0:2379",
            f"--advertise-client-urls={url(0)}"))
        self.addCleanup(member.stop)
        member.start()
        with machine.entered():
            wait_for("a local client", lambda: Gateway("http://127.0.0.1:2379").request("kv/put", {"key": "aw=="})[0] == 200)
        self.assertEqual(Gateway(url(0)).request("kv/range", {"key": "aw=="})[0], 503)
        self.assertEqual(http1.get(url(0) + "/page/top").status, 404)
        self.assertIn("not enabled", http1.request("POST", url(0) + "/admin/members/replace", {}).text)
        self.assertIn("until authentication is enabled", http1.request("POST", url(0) + "/v3/maintenance/snapshot", {}).text)
        self.assertIn("until authentication is enabled", etcdctl("get", "k", endpoints=url(0), check=False).stderr)

    def test_a_lost_volume_returns_with_a_password_and_existing_certificates(self):
        release, authority = self.release, Authority(self.folder, "ca")
        certificate, key = authority.sign("store", "store", "DNS:*.store-members.default.svc")
        release.kubectl("create", "secret", "generic", "tls", f"--from-file=ca.crt={authority.ca}",
                        f"--from-file=tls.crt={certificate}", f"--from-file=tls.key={key}")
        self.set_password("secret")
        os.mkdir(f"{self.folder}/backups")
        release.roll_out(tls={"secret": "tls"}, auth={"rootPasswordSecret": "root"}, backup={"schedule": "@daily", "claim": "c"})
        tls = client_tls(ca=authority.ca)

        def logs_in_and_writes():  # each pod may set the password once, which ends the sessions
            root = self.log_in("secret", 0, "https", tls)
            return root and root.request("kv/put", {"key": encoded("k"), "value": encoded("v")})[0] == 200
        wait_for("a write", logs_in_and_writes)
        release.lose_volumes(1)
        release.start(1)
        release.wait_ready(1)
        self.assertEqual(self.log_in("secret", 1, "https", tls).get("k"), b"v")
        job = release.get("cronjob", "store-backup")["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        status, output = release.run_once(json.loads(json.dumps(job).replace('"/backups/"', f'"{self.folder}/backups/"')))
        self.assertEqual((status, len(os.listdir(f"{self.folder}/backups"))), (0, 1), output)


class Scaling(ChartTest):
    def test_no_dead_voter_stays_and_old_volumes_return(self):
        for replicas in (5, 3, 5, 1, 3):
            self.release.roll_out(insecure=True, replicas=replicas)
            self.assertEqual(self.members(), [f"store-{i}" for i in range(replicas)])
            Gateway(url(0)).put("replicas", str(replicas))
            self.assert_all_have(replicas=str(replicas).encode())

    def test_members_whose_hooks_did_not_run_are_removed_at_the_next_start(self):
        self.release.roll_out(insecure=True, replicas=5)
        self.release.apply(insecure=True)
        self.release.kill(4, 3, 2)
        self.release.start(2)
        wait_for("three members", lambda: len(self.members()) == 3)

    def test_an_empty_pod_founds_nothing_beside_those_that_are_being_removed(self):
        release = self.release
        release.roll_out(insecure=True)
        Gateway(url(0)).put("k", "v")
        release.lose_volumes(0)
        release.apply(insecure=True, replicas=1)
        release.start(0)
        release.wait_ready(0)
        self.assert_all_have(k=b"v")


class Restores(ChartTest):
    def setUp(self):
        super().setUp()
        self.archive = Path(self.folder, "archive")
        self.values = {"insecure": True, "archive": {"url": str(self.archive)}}

    def put_archived(self, value):
        revision = Gateway(url(0)).put("k", value)["header"]["revision"]
        wait_for("the archive", lambda: pintle("archive", "export", f"--from={self.archive}", f"--at={revision}",
                                               f"{self.folder}/{revision}.db", check=False).returncode == 0)
        return revision

    def test_a_request_runs_once(self):
        release = self.release
        release.roll_out(**self.values)
        first = {"id": "a", "at": self.put_archived("wanted")}
        Gateway(url(0)).put("k", "mistake")

        release.apply(**self.values, restore={"id": "wrong", "at": "2020-01-01T00:00:00Z"})
        release.kill(2)
        release.start(2)
        release.wait_for_log(2, "the archive begins with")
        self.assertFalse(release.pods[2].is_ready())

        release.roll_out(**self.values, restore=first)
        self.assert_all_have(k=b"wanted")
        second = {"id": "b", "at": self.put_archived("later")}  # the archive's last revision
        release.lose_volumes(1)
        release.start(1)
        release.wait_ready(1)
        self.assert_all_have(k=b"later")

        release.roll_out(**self.values, restore=second)
        self.assert_all_have(k=b"later")
        self.put_archived("last")
        release.roll_out(**self.values, restore=first)  # as `helm rollback` does
        self.assert_all_have(k=b"last")

        release.lose_volumes(0, 1, 2)
        release.start(0, 1, 2)
        release.wait_for_log(0, "waiting to found a cluster")

    def test_the_archive_remembers_a_request_that_has_left_the_values(self):
        release = self.release
        release.roll_out(**self.values)
        first = {"id": "a", "at": self.put_archived("old")}
        release.roll_out(**self.values, restore=first)
        self.put_archived("restored")
        release.roll_out(**self.values)
        self.put_archived("new")
        for i in range(3):
            shutil.rmtree(f"{self.folder}/store-{i}/data/fixtures/chart")
        release.roll_out(**self.values, restore=first)
        self.assert_all_have(k=b"new")

    def test_pods_that_read_different_backups_restore_nothing(self):
        release, path = self.release, f"{self.folder}/backup.db"
        release.roll_out(insecure=True)
        for name in ("backup.db", "later.db"):
            Gateway(url(0)).put("k", name)
            etcdctl("snapshot", "save", f"{self.folder}/{name}", endpoints=url(0))
        release.kill(0, 1, 2)
        release.apply(insecure=True, restore={"id": 1, "from": path})
        release.start(0)
        release.wait_for_log(0, "waiting for store-1 to agree")
        release.pods[0].child.send_signal(signal.SIGSTOP)
        os.replace(f"{self.folder}/later.db", path)
        release.start(1, 2)
        release.wait_for_log(1, "waiting for store-0 to agree")
        release.pods[0].child.send_signal(signal.SIGCONT)
        wait_for("the disagreement", lambda: any("would restore" in pod.log() for pod in release.pods.values()))
        # Two pods that have restored are a quorum, which the third then joins instead of restoring.
        wait_for("the restore", lambda: sum("put the restored data in place" in pod.log() for pod in release.pods.values()) >= 2)
        for i in range(3):
            wait_for(f"store-{i} to serve", lambda i=i: is_ready(url(i)))
            self.assertEqual(Gateway(url(i)).get("k"), b"later.db")

    def test_an_automatic_restore_needs_the_archives_keyring(self):
        release, values = self.release, {"replicas": 1, "archive": {"url": str(self.archive)}, "restore": {"automatic": True}}
        release.apply(**values)
        release.run_keyring_job()
        release.roll_out(**values)
        wait_for("the archive", lambda: pintle("archive", "export", f"--from={self.archive}", f"{self.folder}/out.db",
                                               f"--archive-key-file={self.folder}/store-0-secret/store-0.keyring",
                                               check=False).returncode == 0)
        self.assertIn("is encrypted", pintle("archive", "export", f"--from={self.archive}", f"{self.folder}/other.db",
                                             check=False).stderr)
        release.lose_volumes(0)
        release.kubectl("delete", "secret", "store-keyrings")
        release.run_keyring_job()
        release.start(0)
        release.wait_for_log(0, "written with another keyring")

    def test_a_keyring_from_an_earlier_release_leaves_the_archive_as_it_is(self):
        release, values = self.release, {"replicas": 1, "archive": {"url": str(self.archive)}, "keyringSecret": "own"}
        pintle("certs", "--shared", cwd=self.folder)
        new = json.loads(Path(self.folder, "keyring").read_text())
        old = {name: value for name, value in new.items() if name != "archive-keys"}

        def use(keyring):
            release.kubectl("apply", "--filename=-", stdin=json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {
                "name": "own"}, "data": {"store-0.keyring": encoded(json.dumps(keyring))}}))
        use(old)
        release.roll_out(**values)
        wait_for("the archive", lambda: pintle("archive", "export", f"--from={self.archive}", f"{self.folder}/out.db",
                                               check=False).returncode == 0)

        # A new installation restores it, and then never goes without its key.
        release.lose_volumes(0)
        use(new)
        revision = json.loads(pintle("snapshot", "status", f"{self.folder}/out.db", "-w", "json").stdout)["revision"]
        release.roll_out(**values | {"archive": {"url": f"{self.folder}/second"}},
                         restore={"id": 1, "from": str(self.archive), "at": revision})
        self.assertIn("put the restored data in place", release.pods[0].log())
        release.kill(0)
        use(old)
        release.start(0)
        release.wait_for_log(0, "has lost its archive keys")

    def test_a_volume_from_before_a_restore_joins(self):
        release = self.release
        release.roll_out(insecure=True)
        Gateway(url(0)).put("k", "saved")
        etcdctl("snapshot", "save", f"{self.folder}/backup.db", endpoints=url(0))
        Gateway(url(0)).put("k", "mistake")
        release.roll_out(insecure=True, replicas=1)
        for replicas, value in ((1, b"saved"), (3, b"later")):
            release.roll_out(insecure=True, replicas=replicas, restore={"id": 1, "from": f"{self.folder}/backup.db"})
            self.assert_all_have(k=value)
            Gateway(url(0)).put("k", "later")
        self.assertEqual(len(self.members()), 3)

    def test_only_a_cluster_without_any_data_restores_itself(self):
        timers.shorten(self.addCleanup, {"archive.look": 4})  # an automatic restore first watches the archive for longer
        release, values = self.release, {**self.values, "restore": {"automatic": True}}
        self.archive.write_text("this cannot be listed")
        release.apply(**values)
        release.start(0, 1, 2)
        release.wait_for_log(0, "Not restored yet")
        self.archive.unlink()
        release.wait_ready(0, 1, 2)
        self.put_archived("archived")

        release.kill(2)
        release.lose_volumes(0, 1)
        release.start(0, 1)
        wait_for("two to agree", lambda: "waiting for store-2 to agree" in release.pods[0].log())
        self.assertFalse(os.path.exists(f"{self.folder}/store-0/data/member"))
        shutil.rmtree(f"{self.folder}/store-2")
        release.start(2)
        wait_for("the restore", release.pods[2].is_ready)
        release.wait_ready(0, 1)
        self.assert_all_have(k=b"archived")


if __name__ == "__main__":
    if not machines.can_make_them():
        sys.exit(77)
    conda("kubernetes-helm")
    conda("kubernetes-client")
    with tempfile.TemporaryDirectory() as directory:
        chart_pods.enter(directory)
        main()
