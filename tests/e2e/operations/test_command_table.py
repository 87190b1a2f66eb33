"""Every command of `pintle help`, with every shared flag, on every kind of data directory and in deploy/up's environment.

Commands look for members in /proc, so this runs in namespaces of its own. Exit status 77: it cannot create them."""

import hashlib
import json
import os
import pathlib
import shlex
import subprocess
import unittest

from deploy.install import manual
from tests.e2e.operations.own_machine import contents, main_in_namespaces
from tests.lib.cluster import Cluster
from tests.lib.deadline import wait_for
from tests.lib.member import Member
from tests.lib.processes import BINARY, KUBECTL, Process, fetch_etcd, pintle, run, temporary_directory

TOKEN = hashlib.sha256(b"0" * 40).hexdigest()[:8] + "." + "0" * 40
NO_WAIT = "0s"  # there is no other machine
# The commands that find a member, with the arguments that they need.
ARGUMENTS = {
    "status": "", "top": "", "cluster create": "--address=127.0.0.1 --role=store --archive=none",
    "cluster join": f"--address=127.0.0.1 127.0.0.2 --token={TOKEN} --timeout={NO_WAIT}",
    "token create": "", "token list": "", "token revoke": "--all",
    "member add": "", "member replace": "m9", "member remove": "m9", "member move": "127.0.0.1", "member recover": "",
    "member resume": "", "member start-empty": "",
    "kubeconfig": "", "join-command": "", "web-ui": "", "snapshot save": "out.db",
    "snapshot restore": "backup.db", "archive list": "", "archive verify": "--offline", "archive export": "out.db",
    "archive serve": "", "history": "--etcd-key=k", "undo": "--etcd-key=k", "salvage": "out.db", "inspect wal": "",
    "inspect store": "", "migrate": "", "migrate check": "", "migrate abort": "", "rollback": "",
    "upgrade check": "", "upgrade hold": "--cancel", "upgrade finish": ""}
WITHOUT_MEMBER = {"member run", "token generate", "certs", "snapshot status", "snapshot decrypt", "inspect snapshot",
                  "controllers", "envtest", "chart keyring", "chart restore", "chart stop"}
NEED_KEYRING = {"kubeconfig", "join-command", "web-ui"}
ON_FILES = {"salvage", "inspect wal", "inspect store", "rollback"}
CHANGING = {"join-command", "snapshot restore", "undo", "rollback", "upgrade hold", "upgrade finish",
            *(name for name in ARGUMENTS if name.startswith(("member", "migrate", "cluster", "token create", "token revoke")))}
SERVERS = {"chart restore", "member run", "archive serve", "controllers"}
# A command takes all of a group, or none.
GROUPS = (["--config-file=x", "--unit=x", "--data-dir=."], ["--dry-run", "--yes", "-y"], ["--endpoint=x", "--endpoints=x"],
          ["--cacert=x", "--cert=x", "--key=x", "--insecure-skip-tls-verify"], ["--password=x", "--user=x"])


class CommandTableTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.pages = {" ".join(page.words[1:]): page for page in manual.ask(BINARY, ["pintle"]).everything()[1:]
                     if not page.usage[0].endswith("COMMAND")}

    def setUp(self) -> None:
        self.directory = temporary_directory(self.addCleanup)
        self.env = {"PATH": os.environ["PATH"], "HOME": self.directory}

    def pintle(self, *words: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        return pintle(*words, check=check, cwd=self.directory, env=self.env)

    def rehearse(self, name: str, *flags: str) -> subprocess.CompletedProcess[str]:
        pathlib.Path(self.directory, "out.db").unlink(missing_ok=True)
        dry = ["--dry-run", "--yes"] if name in CHANGING else []
        return self.pintle(*name.split(), *ARGUMENTS[name].split(), *dry, *flags, check=False)

    def assert_parses(self, *words: str) -> None:
        """An unknown flag keeps the command from running, and must be the only complaint."""
        done = self.pintle(*words, "--unknown", check=False)
        self.assertEqual(done.returncode, 2, words)
        self.assertIn("not expected: --unknown (", done.stderr, words)

    def member(self, name: str) -> Member:
        member = Member(self.directory, name)
        self.addCleanup(member.stop)
        return member

    def test_shared_flags(self) -> None:
        self.assertEqual(set(self.pages), set(ARGUMENTS) | WITHOUT_MEMBER)
        for name, arguments in ARGUMENTS.items():
            known = {flag.long() for flag in self.pages[name].flags()}
            self.assertIn("--config-file", known, name)
            for flag in (flag for group in GROUPS if group[0].partition("=")[0] in known for flag in group):
                self.assert_parses(*name.split(), *arguments.split(), flag)
            self.assertEqual(self.rehearse(name, "--config-file", "").returncode, 2, name)
            self.assertEqual(self.rehearse(name, "--unit=x", "--config-file=x").returncode, 2, name)

    def report(self, *words: str) -> dict:
        """The output is one object, which agrees with the exit status."""
        done = self.pintle(*words, "--json", check=False)
        report = json.loads(done.stdout)
        self.assertIsInstance(report["changed"], bool, words)
        if "error" in report:
            self.assertNotEqual(done.returncode, 0, words)
            self.assertIn("advice", report)
            self.assertIn(report["error"], done.stderr)
        elif words[0] not in ("status", "migrate", "inspect"):
            self.assertEqual(done.returncode, 0, words)
        return report

    def test_every_command_has_json(self) -> None:
        self.assertIn("--unknown", self.report("member", "--unknown")["error"])
        for name in set(self.pages) - SERVERS:
            with self.subTest(name):
                self.assertIn("--help", self.report(*name.split(), "--unknown")["error"])
        self.pintle("certs", "m1=127.0.0.1")
        member = Process("m1", self.directory, [BINARY, f"--keyring={self.directory}/m1.keyring",
                                                f"--data-dir={self.directory}/m1", f"--archive={self.directory}/archive",
                                                "--api-listen-url=https://127.0.0.1:6443"])
        self.addCleanup(member.stop)
        member.start(self.env)
        wait_for("the API", lambda: self.rehearse("join-command").returncode == 0)
        wait_for("the archive", lambda: self.rehearse("archive export").returncode == 0)
        self.assertTrue(self.report("snapshot", "save", "backup.db")["changed"])
        reports = {}
        for name in sorted(set(ARGUMENTS) - SERVERS):
            with self.subTest(name):
                dry = ["--dry-run"] if name in CHANGING else []
                reports[name] = self.report(*name.split(), *ARGUMENTS[name].split(), *dry)
                self.assertEqual(reports[name]["changed"], name in ("snapshot save", "archive export"))
        self.assertIn("client-key-data", reports["kubeconfig"]["kubeconfig"])
        self.assertNotIn("client-key-data", self.pintle("kubeconfig", "--json").stderr)
        self.assertRegex(reports["web-ui"]["url"], r"\Ahttps://\S+\Z")
        self.assertGreater(reports["archive list"]["series"][0]["intervals"][0]["toRevision"], 0)
        joined = self.report("join-command")
        self.assertEqual((joined["changed"], joined["command"][:12]), (True, "kubeadm join"))
        self.assertTrue(self.report("inspect", "snapshot", "backup.db")["intact"])
        self.assertGreater(self.report("snapshot", "status", "backup.db")["totalKey"], 0)
        self.assertEqual(self.report("certs", "m2=127.0.0.2")["files"], ["./m2.keyring"])
        for line in ("certs m3=127.0.0.3", "envtest --dir=assets", "snapshot restore backup.db --data-dir=restored"):
            self.assertEqual([self.report(*line.split())["changed"] for _ in range(2)], [True, False], line)

    def test_json_lists_the_steps(self) -> None:
        member, _ = self.prepare("native")
        for dry in (["--dry-run"], []):
            report = self.report("rollback", "--data-dir", member.data_dir, *dry)
            self.assertEqual((report["changed"], report["dryRun"]), (not dry, bool(dry)))
            self.assertEqual({step["done"] for step in report["steps"]}, {not dry})

    def test_examples_and_help(self) -> None:
        for name, page in self.pages.items():
            self.assertNotRegex(self.pintle("help", *name.split()).stdout, ":INT|Excludes|REQUIRED")
            examples = [line for line in page.about if line.startswith("  pintle " + name)]
            self.assertTrue(examples, name)
            for line in examples if name != "member run" else []:
                self.assert_parses(*shlex.split(line.partition(">")[0].replace("/var/lib/etcd", "."))[1:])

    def test_missing_arguments_are_usage_errors(self) -> None:
        for line in ("snapshot", "snapshot restore", "snapshot save", "snapshot status", "member remove", "member move",
                     "undo", "history", "salvage", "rollback", "archive export", "inspect snapshot", "controllers"):
            self.assertEqual(self.pintle(*line.split(), check=False).returncode, 2, line)

    def test_bad_flag_values_are_usage_errors(self) -> None:
        for line in ("snapshot restore --at soon", "snapshot restore b --bump-revision 1", "snapshot restore /dev/null --at 5",
                     "snapshot restore b --data-dir d --initial-cluster x", "snapshot restore b --data-dir d --name x",
                     "snapshot save b --endpoints ,", "archive export b --at soon",
                     "undo --etcd-key k --at soon", "history --etcd-key k --since soon", "member add x=", "certs x=",
                     "snapshot save b --endpoint ftp://127.0.0.1:3"):
            with self.subTest(line):
                self.assertEqual(self.pintle(*line.split(), check=False).returncode, 2)

    def prepare(self, kind: str) -> tuple[Member, list[str]]:
        """A stopped member and its flags."""
        member = self.member(kind)
        flags = [f"--wal-dir={member.data_dir}.wal"] if kind.endswith("-wal") else []
        etcd = fetch_etcd("3.5") + "/etcd"
        for program in {"native": [BINARY], "etcd": [etcd], "migrated": [etcd, BINARY]}.get(kind.removesuffix("-wal"), []):
            member.start(*flags, program=program).etcdctl("put", "k", "v")
            if kind == "native":
                self.pintle("snapshot", "save", "backup.db", "--data-dir", member.data_dir)
            member.stop()
        os.makedirs(member.data_dir + ("/restoring" if kind == "interrupted" else ""), exist_ok=True)
        return member, member.command(*flags)[1:]

    def test_every_kind_of_data_directory(self) -> None:
        for kind in ("native", "native-wal", "migrated", "migrated-wal", "etcd", "empty", "interrupted"):
            member, flags = self.prepare(kind)
            config = pathlib.Path(self.directory, kind + ".yaml")
            config.write_text("".join(flag[2:].replace("=", ": ", 1) + "\n" for flag in flags), encoding="utf-8")
            before = contents(member.data_dir, member.data_dir + ".wal")
            for name in ARGUMENTS:
                with self.subTest(kind=kind, command=name):
                    done = self.rehearse(name, f"--config-file={config}")
                    self.assertIn(done.returncode, [2] if name in NEED_KEYRING else [0, 1], done.stderr)
                    self.assertEqual(self.rehearse(name, "--", *flags).returncode, done.returncode)
                    wal_dir = flags[-1:] if name == "rollback" and kind.endswith("-wal") else []
                    by_directory = self.rehearse(name, "--data-dir", member.data_dir, *wal_dir)
                    self.assertIn(by_directory.returncode, [0, 1], by_directory.stderr)
                    if name in ON_FILES and kind.startswith(("native", "migrated")):
                        self.assertEqual((done.returncode, by_directory.returncode), (0, 0), done.stderr + by_directory.stderr)
            self.assertEqual(contents(member.data_dir, member.data_dir + ".wal"), before, kind)
            if kind.endswith("-wal"):
                self.pintle("inspect", "wal", member.data_dir + ".wal")

    def test_environment_of_deploy_up(self) -> None:
        Cluster(self.directory, 3, secure=True).remember(archive=True)
        cluster = Cluster(self.directory, None)
        self.addCleanup(cluster.stop)
        cluster.start()
        self.pintle("status")
        self.env["ETCDCTL_ENDPOINTS"] = "http://127.0.0.1:3,http://127.0.0.1:4"  # another cluster
        self.assertIn("not multiple", self.rehearse("snapshot save").stderr)
        self.member("stranger").start()
        variables = run("bash", "-c", '. "$0"; env -0', cluster.environment_file(), env=self.env).stdout
        self.env = dict(item.split("=", 1) for item in variables.split("\0") if item)
        cluster.etcdctl("put", "k", "v")
        cluster.etcdctl("del", "k")
        self.pintle("snapshot", "save", "backup.db")
        wait_for("the deletion to be archived", lambda: self.rehearse("undo").returncode == 0)
        for name in sorted(set(ARGUMENTS) - {"archive serve"}):
            with self.subTest(name):
                done = self.rehearse(name)
                if name in ON_FILES or name.startswith(("member", "cluster", "migrate", "snapshot restore")):
                    self.assertNotEqual(done.returncode, 0)
                    self.assertRegex(done.stdout + done.stderr, "several members|is required")
                else:
                    self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(cluster.api().items("/api/v1/namespaces/kube-system/secrets"), [])  # no bootstrap token
        self.pintle("member", "remove", "m3", "--dry-run", "--data-dir", cluster.data_dir(1))
        kubeconfig = pathlib.Path(self.directory, "printed")
        kubeconfig.write_text(self.pintle("kubeconfig").stdout, encoding="utf-8")
        run(KUBECTL, "--kubeconfig", kubeconfig, "get", "--raw", "/api/v1/namespaces", env=self.env)
        served = Process("served", self.directory, [BINARY, "archive", "serve"])
        self.addCleanup(served.stop)
        served.start(self.env)
        served.wait_for_log("Serving ")
        cluster.kill(0)
        self.assertIn("m2", self.pintle("status", check=False).stdout)

    def test_members_of_two_clusters_are_not_guessed(self) -> None:
        self.member("one").start()
        self.pintle("snapshot", "save", "backup.db")
        self.member("two").start()
        self.assertIn("several members", self.pintle("status", check=False).stderr)
        self.assertRegex(self.rehearse("snapshot restore").stderr, "several members.*\nName it with --config-file")

    def test_no_backup_of_another_member(self) -> None:
        self.member("stranger").start()
        with self.subTest("an unset variable"):
            self.assertEqual(self.rehearse("snapshot save", "--endpoints", "").returncode, 2)
        for directory in ("etc/pintle", "installed/member"):
            pathlib.Path(self.directory, directory).mkdir(parents=True)
        pathlib.Path(self.directory, "etc/pintle/pintle.yaml").write_text("data-dir: installed\n", encoding="utf-8")
        done = run("unshare", "--mount", "sh", "-c", 'mount --bind etc /etc && exec "$0" snapshot save out.db', BINARY,
                   check=False, cwd=self.directory, env=self.env)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("2379", done.stderr)

    def test_a_second_name_for_the_member_is_not_ignored(self) -> None:
        for line in ("member recover --data-dir a -- --name=b", "inspect wal a --data-dir b", "inspect store a --unit b"):
            self.assertEqual(self.pintle(*line.split(), check=False).returncode, 2, line)

    def test_status_asks_no_script_for_the_password_of_etcdctl(self) -> None:
        self.member("one").start()
        self.env["ETCDCTL_USER"] = "root"
        self.assertIn("Password:", self.rehearse("status", "--user=root").stderr)
        self.assertNotIn("Password:", self.pintle("status").stderr)

    def test_kubeconfig_names_the_port_with_tls(self) -> None:
        self.pintle("certs", "m1=127.0.0.1")
        done = self.pintle("kubeconfig", "--", "--keyring=m1.keyring",
                           "--api-listen-url=http://127.0.0.1:8080,https://127.0.0.1:7443")
        self.assertIn("https://127.0.0.1:7443", done.stdout)

    def test_archive_false_is_no_directory(self) -> None:
        for word in ("false", "Off", "no"):
            pathlib.Path(self.directory, "c.yaml").write_text(f"archive: {word}\n", encoding="utf-8")
            self.assertIn("has no archive", self.rehearse("archive list", "--config-file=c.yaml").stderr)


if __name__ == "__main__":
    main_in_namespaces()
