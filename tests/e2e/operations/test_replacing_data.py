"""Every command that replaces data is killed, and finds the disk full, at each of its steps.

That leaves the old state, the new one, or a member that does not start; and the same command then finishes the work.
A command that cannot succeed changes nothing."""

import dataclasses
import fcntl
import hashlib
import itertools
import os
import re
import shutil
import signal
import unittest
from collections.abc import Callable
from pathlib import Path

from deploy.install import manual
from tests.e2e.faults.full_disk import mount_small_disk
from tests.e2e.operations.own_machine import contents, main_in_namespaces
from tests.lib.deadline import wait_for
from tests.lib.member import Member, is_ready
from tests.lib.processes import BINARY, ROOT, fetch_etcd, pintle, run, temporary_directory

OLD, NEW, BLOCKED = "old", "new", "blocked"
KILL, FULL = "signal=KILL", "error=ENOSPC"
# strace counts each system call on its own.
FAULTS = [(KILL, "rename"), (KILL, "fsync"), (FULL, "rename"), (FULL, "fsync"), (FULL, "mkdir"), (FULL, "pwrite")]
# States that differ only in this are judged once.
STAGED = r"((?<=restoring)|(?<=unfinished)|(?<=store-\d))/.*|\d{8}T\d{6}Z"
QUICK = ["--heartbeat-interval=10", "--election-timeout=100", "--unsafe-no-fsync"]


@dataclasses.dataclass
class Row:
    command: str  # without a verb: the flags of a start
    before: str  # the given_* methods that make the old state
    judge: str  # the method that tells the state


ROWS = {
    "restore": Row("snapshot restore backup.db {config}", "backup", "by_value"),
    "restore_of_migrated": Row("snapshot restore backup.db --no-backup {config}", "etcd backup", "by_value"),
    "restore_from_archive": Row("snapshot restore archive --no-backup --accept-data-loss {config}", "archive", "by_value"),
    "restore_to_new_directory": Row("snapshot restore backup.db {target}", "backup no_data", "by_new_directory"),
    "restore_to_empty_directory": Row("snapshot restore backup.db {target}", "backup empty", "by_new_directory"),
    "add": Row("member add {config}", "data cluster", "by_membership"),
    "replace": Row("member replace {lost} --no-backup {config}", "data cluster lost_member", "by_membership"),
    "rollback": Row("rollback {config}", "data", "by_program"),
    "rollback_of_migrated": Row("rollback {config}", "etcd data", "by_program"),
    "salvage": Row("salvage disk/out.db {config}", "data", "by_file"),
    "save": Row("snapshot save disk/out.db --endpoint={other}", "cluster file", "by_file"),
    "decrypt": Row("snapshot decrypt backup.db disk/out.db", "backup file", "by_file"),
    "export": Row("archive export disk/out.db --from=archive", "archive file", "by_file"),
    "keyrings": Row("certs --out=disk/out a=127.0.0.1 b=127.0.0.2 c=127.0.0.3", "", "by_certificates"),
    "certificate": Row("certs --out=disk/out --keyring=a.keyring --user=jane", "keyring", "by_certificates"),
    "migrating_start": Row("--name=m", "etcd", "by_restart"),
    "upgrading_start": Row("--name=m", "leveldb", "by_conversion"),
    "recovering_start": Row("--force-new-cluster", "lost_quorum", "by_restart"),
}
WITHOUT_ROW = {
    "they change no files": "status, top, kubeconfig, join-command, web-ui, snapshot status, archive list, archive verify, "
                            "archive serve, history, undo, inspect wal, inspect store, inspect snapshot, controllers, "
                            "upgrade check, upgrade hold, upgrade finish",
    "they replace only single files": "member remove, member move, member resume, member recover, member start-empty, envtest",
    "they change only the store": "token generate, token create, token list, token revoke, chart keyring, chart stop",
    "test_cluster_setup.py kills them": "cluster create, cluster join",
    "it runs `member replace`": "member run",
    "it runs `snapshot restore`": "chart restore",
    "test_live_migration.py kills them; the conversion is that of a start": "migrate, migrate check, migrate abort"}
# The old state, a command, and its error.
REFUSALS = [
    ("backup", "snapshot restore backup.db {target}", 'data-dir ".*" not empty'),
    ("backup", "snapshot restore backup.db --data-dir=disk/new --wal-dir=disk/wal", 'wal-dir ".*" not empty'),
    ("backup", "snapshot restore backup.db --data-dir=disk/new/data --wal-dir=disk/new", "wal-dir is or contains"),
    *(("backup " + before, "snapshot restore backup.db " + flags, "reserved for restores")
      for before in ("no_data staged_file", "no_data staged_link", "staged_member") for flags in ("{target}", "{config}")),
    *(("backup empty lock", "snapshot restore backup.db " + flags, "another command") for flags in ("{target}", "{config}")),
    ("keyring certificate", "certs --out=disk --keyring=a.keyring --user=jane", "already exists"),
    *(("backup half_rollback", command + " {config}", "a rollback to etcd was interrupted")
      for command in ("snapshot restore backup.db", "salvage out.db", "inspect store", "inspect wal")),
    *(("half_restore", command + " {config}", "a restore into .* has not finished")
      for command in ("rollback", "salvage out.db", "inspect store", "inspect wal"))]


def copy(source: str, target: str) -> None:
    shutil.rmtree(target, ignore_errors=True)
    run("cp", "-a", "--sparse=always", source, target)


class Machine(unittest.TestCase):
    """The member's files are in disk/, and its key has the value "old". Elsewhere, the key has "new"."""

    def setUp(self) -> None:
        directory = temporary_directory(self.addCleanup)
        mount_small_disk(self, directory, 8000)  # syncs take no time there; an archive leaves a gigabyte free
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(directory)
        os.mkdir("disk")
        self.env = {"PATH": os.environ["PATH"], "TMPDIR": directory}
        self.member, self.other = Member(directory), Member(directory, "other")
        self.addCleanup(self.member.stop)
        self.addCleanup(self.other.stop)
        self.member.data_dir = directory + "/disk/data"
        self.flags = [f"--wal-dir={directory}/disk/wal"]
        self.both = f"--initial-cluster=m={self.member.peer_url},other={self.other.peer_url}"
        self.lost = ""
        self.converted = (0, "")

    def prepare(self, before: str) -> None:
        for name in before.split():
            getattr(self, "given_" + name)()
        lines = (flag[2:].replace("=", ": ", 1) + "\n" for flag in self.member.command(*self.flags)[1:])
        Path("disk/config").write_text("".join(lines), encoding="utf-8")

    def words(self, command: str) -> list[str]:
        target = " ".join(flag for flag in self.member.command(*self.flags)[1:] if not re.match("--(listen|advertise)", flag))
        return command.format(config="--config-file=disk/config", target=target, other=self.other.client_url,
                              lost=self.lost).split()

    def stop(self, number: int = signal.SIGTERM) -> None:
        self.member.stop(number)
        for path in Path("disk").rglob("reserve"):
            path.unlink()  # 64 MiB

    def given_data(self, *flags: str, value: str = OLD, program: str = BINARY) -> None:
        self.member.start(*self.flags, *flags, program=program).gateway.put("key", value)
        self.stop()

    def given_etcd(self) -> None:
        self.given_data(program=fetch_etcd("3.5") + "/etcd")

    def given_backup(self) -> None:
        self.member.start(*self.flags).gateway.put("key", NEW)
        pintle("snapshot", "save", "backup.db", "--endpoint", self.member.client_url)
        self.member.gateway.put("key", OLD)
        self.stop()

    def given_archive(self) -> None:
        self.given_data(value=NEW)
        self.member.start(*self.flags, "--archive=" + os.path.abspath("archive"))
        wait_for("the archive", lambda: pintle("archive", "export", "x.db", "--from=archive", check=False).returncode == 0)
        self.stop()
        self.given_data()

    def given_no_data(self) -> None:
        run("rm", "-r", "disk/data", "disk/wal")

    def given_empty(self) -> None:
        self.given_no_data()
        os.mkdir("disk/data")

    def given_cluster(self) -> None:
        self.other.start().gateway.put("key", NEW)
        self.flags.append(self.both)

    def given_lost_member(self) -> None:
        added = self.other.gateway.must("cluster/member/add", {"peerURLs": ["http://127.0.0.1:1"], "isLearner": True})
        self.lost = f"{int(added['member']['ID']):x}"

    def given_lost_quorum(self) -> None:
        self.other.start(self.both, wait=False)
        self.given_data(self.both)
        self.other.stop(signal.SIGKILL)

    def given_leveldb(self) -> None:
        """A data directory of release 1.0.0, which has its WAL inside."""
        run("tar", "--extract", f"--file={ROOT}/tests/release/upgrade/data/ecc4a477/indexed.tar.xz")
        shutil.move("m1.etcd", "disk/data")
        os.unlink("disk/data/member/reserve")
        self.flags = []
        copy("disk", "unconverted")
        self.converted = self.served_hash()
        copy("unconverted", "disk")

    def served_hash(self) -> tuple[int, str]:
        response = self.member.start(*self.flags, *QUICK).gateway.must("maintenance/hashkv")
        self.stop(signal.SIGKILL)
        self.assertGreater(int(response["header"]["revision"]), 10000)
        return response["hash"], response["header"]["revision"]

    def given_half_restore(self) -> None:
        os.makedirs("disk/data/restoring")

    def given_staged_file(self) -> None:
        self.given_half_restore()
        shutil.copy("backup.db", "disk/data/restoring")

    def given_staged_link(self) -> None:
        os.makedirs("disk/elsewhere/member")
        os.symlink("elsewhere", "disk/data.restoring")

    def given_staged_member(self) -> None:
        os.rename("disk/data", "disk/data.restoring")

    def given_lock(self, directory: str = "disk/data") -> None:
        held = os.open(directory, os.O_RDONLY)
        self.addCleanup(os.close, held)
        fcntl.flock(held, fcntl.LOCK_EX)

    def given_half_rollback(self) -> None:
        os.renames("disk/data/member", "disk/data/rollback.ready/member")

    def given_file(self) -> None:
        Path("disk/out.db").write_bytes(b"old")

    def given_keyring(self) -> None:
        pintle("certs", "a=127.0.0.1")

    def given_certificate(self) -> None:
        Path("disk/jane.crt").touch()

    def served(self, *flags: str, program: str = BINARY) -> str:
        """The key's value after a start."""
        self.member.start(*self.flags, *QUICK, *flags, program=program, wait=False)
        wait_for("the member to serve or exit", lambda: not self.member.process.pid() or is_ready(self.member.client_url))
        if not self.member.process.pid():
            self.assertRegex(self.member.log().splitlines()[-1], "has not finished|was interrupted|proxy|not a directory")
            return BLOCKED
        value = self.member.gateway.get("key")
        self.stop(signal.SIGKILL)
        return value.decode() if value else "empty"


@unittest.skipUnless(shutil.which("strace"), "needs strace")
class FaultTest(Machine):
    row: Row

    def by_value(self) -> str:
        return self.served()

    def by_new_directory(self) -> str:
        return self.served().replace("empty", OLD) if not any(Path("disk").rglob("*restoring")) else self.served()

    def by_restart(self) -> str:
        self.assertEqual(self.served(self.row.command), OLD)
        return NEW

    def by_program(self) -> str:
        by_etcd = self.served(program=fetch_etcd("3.5") + "/etcd")
        self.assertIn(by_etcd, (OLD, BLOCKED))
        return NEW if by_etcd == OLD else self.served()

    def by_conversion(self) -> str:
        self.assertEqual(self.served_hash(), self.converted)
        return NEW

    def by_file(self) -> str:
        if not os.path.exists("disk/out.db"):
            return "lost" if os.path.exists("before/out.db") else OLD
        data = Path("disk/out.db").read_bytes()
        return NEW if hashlib.sha256(data[:-32]).digest() == data[-32:] else data[:10].decode()

    def by_certificates(self) -> str:
        """After a kill between the renames, the remaining files are complete, as *.part."""
        names = [path.name for path in Path("disk").glob("out/*") if path.suffix != ".new"]
        return OLD if all(name.endswith(".part") for name in names) else NEW if len(names) == 3 else "partial"

    def by_membership(self) -> str:
        """Also undoes the change of members."""
        listed = [each["peerURLs"][0] for each in self.other.gateway.must("cluster/member/list")["members"]]
        added = self.member.peer_url in listed
        if not added and os.path.exists("disk/data/member"):
            return self.served()
        self.assertIn(self.other.peer_url, Path("disk/data/fixtures/joined").read_text(encoding="utf-8"))
        for kept in ("data/set-aside-*/member/identity", "wal/**/*.wal"):
            self.assertTrue(any(Path("disk").glob(kept)), kept)
        if not added:
            return BLOCKED
        self.assertEqual(len(listed), 2)
        self.assertEqual([name for name in os.listdir("disk/data") + os.listdir("disk/wal") if "set-aside" not in name],
                         ["fixtures"])
        self.other.stop(signal.SIGKILL)
        shutil.rmtree(self.other.data_dir)
        Path(self.other.data_dir + ".grown").unlink(missing_ok=True)  # or it would found no cluster
        self.other.start()
        if self.lost:
            self.given_lost_member()
        return NEW

    def attempt(self, fault: str, call: str, count: int) -> tuple[bool, bool]:
        """With the fault from that use of the call on. Whether the command succeeded, and whether it met the fault."""
        strace = ["strace", "-o", "trace", "-e", f"trace=/^{call}", "-e", f"inject=/^{call}:{fault}:when={count}+"]
        if self.row.command.startswith("--"):
            Path(self.member.process.log_file).unlink()
            self.member.start(*self.flags, *QUICK[:2], self.row.command, wrapper=[*strace, "-D"], wait=False)
            wait_for("the start to end", lambda: not self.member.process.pid() or "Waiting for free space" in self.member.log()
                     or is_ready(self.member.client_url))
            succeeded = is_ready(self.member.client_url)
            self.stop(signal.SIGKILL)
        else:
            done = run(*strace, BINARY, *self.words(self.row.command), env=self.env, check=False)
            self.assertIn(done.returncode, (0, 1, -signal.SIGKILL), done.stderr)
            succeeded = done.returncode == 0
        return succeeded, not succeeded or b"INJECTED" in Path("trace").read_bytes()

    def judge_and_finish(self) -> str:
        judge: Callable[[], str] = getattr(self, self.row.judge)
        copy("disk", "left")
        state = judge()
        self.assertIn(state, (OLD, BLOCKED, NEW))
        if state != NEW:
            copy("left", "disk")
            pintle(*self.words(self.row.command), env=self.env)
            self.assertEqual(judge(), NEW, "after the command was repeated")
        return state

    def check(self, row: Row) -> None:
        self.row = row
        self.prepare(row.before)
        copy("disk", "before")
        states: dict[object, str] = {}
        for fault, call in FAULTS:
            for count in itertools.count(1):
                copy("before", "disk")
                succeeded, met_fault = self.attempt(fault, call, count)
                where = f"{fault} at {call} {count}"
                files = frozenset((re.sub(STAGED, "", str(path)), path.match("data/member/[is]*[ey]") and path.read_bytes()[:24])
                                  for path in Path("disk").rglob("*") if path.suffix != ".tmp" or "wal" in path.parts)
                if (files, succeeded) not in states or succeeded and row.judge == "by_membership":
                    try:
                        states[files, succeeded] = self.judge_and_finish()
                    except AssertionError as error:
                        raise AssertionError(f"{where}: {error}") from error
                if succeeded:
                    self.assertEqual(states[files, succeeded], NEW, where)
                if call == "pwrite" and os.path.exists("before/data/member"):
                    self.assertNotEqual(states[files, succeeded], BLOCKED, where + ": the swap must write no data")
                if not met_fault:
                    break
        self.assertGreater(len(states), 1)


for row_name, each_row in ROWS.items():
    setattr(FaultTest, "test_" + row_name, lambda self, row=each_row: self.check(row))


class CommandTest(Machine):
    def test_every_command_is_classified(self) -> None:
        for page in manual.ask(BINARY, ["pintle"]).everything()[1:]:
            name = " ".join(page.words[1:])
            self.assertTrue(page.usage[0].endswith("COMMAND") or name in ", ".join(WITHOUT_ROW.values()).split(", ")
                            or any(row.command.startswith(name + " ") for row in ROWS.values()), name)

    def test_a_refusal_changes_nothing(self) -> None:
        for before, refusals in itertools.groupby(REFUSALS, lambda refusal: refusal[0]):
            run("find", "disk", "-mindepth", 1, "-delete")
            self.prepare(before)
            for _, command, error in refusals:
                for flags in ([], ["--dry-run"]) if command.startswith(("snapshot", "rollback")) else ([],):
                    with self.subTest(before=before, command=command, flags=flags):
                        files = contents("disk")
                        done = pintle(*self.words(command), *flags, check=False)
                        self.assertRegex(done.stderr, error)
                        self.assertEqual((done.returncode, contents("disk")), (1, files))

    def test_the_files_of_other_killed_commands_prevent_neither_a_restore_nor_its_backup(self) -> None:
        self.prepare("backup")
        for left in ("rollback.unfinished", "member/store-2"):
            os.mkdir("disk/data/" + left)
        pintle(*self.words(ROWS["restore"].command))
        self.assertEqual(self.served(), NEW)
        saved, = Path("disk/data").glob("set-aside-*.db")
        pintle("snapshot", "restore", saved, *self.words("--no-backup {config}"))
        self.assertEqual(self.served(), OLD)

    def test_a_restore_into_a_mount_point(self) -> None:
        self.prepare("backup empty")
        mount_small_disk(self, self.member.data_dir, 200)
        os.mkdir("disk/data/lost+found")
        pintle(*self.words("snapshot restore backup.db {target}"))
        self.assertEqual(self.served(), NEW)

    def test_a_restore_keeps_the_owner_of_an_empty_directory(self) -> None:
        self.prepare("backup empty")
        if run("chown", "1234:1234", "disk/data", check=False).returncode != 0:
            self.skipTest("needs root")
        pintle(*self.words("snapshot restore backup.db {target}"))
        self.assertEqual({path.stat().st_uid for path in Path("disk").glob("*/**/*")}, {1234})

    def test_a_restore_follows_a_link_to_its_parent(self) -> None:
        self.prepare("backup")
        os.symlink("disk/data", "link")
        pintle("snapshot", "restore", "backup.db", "--data-dir=link/../new")
        self.assertTrue(os.path.exists("disk/new/member"))

    def test_no_command_runs_beside_a_restore(self) -> None:
        self.prepare("backup cluster")
        os.mkdir("new.restoring")
        for directory, command in (("new.restoring", "snapshot restore backup.db --data-dir=new"),
                                   ("disk/data", "member add {config}")):
            self.given_lock(directory)
            self.assertIn("another command", pintle(*self.words(command), check=False).stderr)

    def test_a_kubeconfig_on_a_full_disk_is_a_failure(self) -> None:
        self.prepare("keyring")
        self.assertEqual(run("sh", "-c", '"$0" kubeconfig --keyring=a.keyring >/dev/full', BINARY, check=False).returncode, 1)


if __name__ == "__main__":
    main_in_namespaces()
