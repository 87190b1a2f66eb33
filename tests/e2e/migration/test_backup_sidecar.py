"""No migration begins while Gardener's etcd-backup-restore can see the data directory. `sleep` stands in for it."""

import json
import os
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from tests.e2e.migration.migrated_members import Machine, value
from tests.lib.deadline import wait_for
from tests.lib.etcd_servers import ServerTest, tools_of
from tests.lib.member import is_ready
from tests.lib.processes import free_ports, main, run

AS_NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]


@unittest.skipUnless(os.geteuid() == 0, "the sidecar needs a mount namespace")
class BackupSidecar(ServerTest):
    def setUp(self):
        super().setUp()
        self.machine = Machine(self, tools_of("3.5"), "m", ports=free_ports(2))
        self.machine.etcd.start().put("key", "old")
        os.mkdir(self.path("other volume"))

    def start_sidecar(self, volume, then="true"):
        """It has `volume` at /mnt, and sees no temporary directory: other tests may be migrating theirs."""
        hidden = os.path.dirname(self.folder)
        script = f'mount --bind "$1" /mnt && mount -t tmpfs none "$2" && cp "$3" "$2/etcdbrctl" && {then}'
        script += ' && exec "$2/etcdbrctl" 600'
        sidecar = subprocess.Popen(["unshare", "--mount", "sh", "-c", script, "sh", volume, hidden, shutil.which("sleep")],
                                   cwd="/")
        self.addCleanup(sidecar.wait)
        self.addCleanup(sidecar.kill)
        wait_for("the sidecar", lambda: Path(f"/proc/{sidecar.pid}/comm").read_text(encoding="ascii") == "etcdbrctl\n")
        return sidecar

    def obstacles(self):
        findings = json.loads(run(*self.machine.arguments("check", "--json"), check=False).stdout)["findings"]
        return {each["topic"]: each["text"] for each in findings if each["level"] == "obstacle"}

    def test_the_check_finds_it_by_any_mount(self):
        data_dir = self.machine.data_dir
        for volume, then in ((self.folder, "true"), (data_dir, "true"), (data_dir + "/member/snap", "true"),
                             (data_dir, f"mkdir -p {data_dir} && mount --bind /mnt {data_dir} && umount /mnt")):
            with self.subTest(volume=volume, then=then):
                sidecar = self.start_sidecar(volume, then)
                self.assertIn(f"(etcdbrctl, process {sidecar.pid}) can see {data_dir}", self.obstacles()["tools"])
                sidecar.kill()  # and stays a zombie, which is no obstacle
        self.start_sidecar(self.path("other volume"))
        self.start_sidecar(self.folder, f"mount -t tmpfs none /mnt/{os.path.basename(data_dir)}")
        self.assertEqual(self.obstacles(), {})

    def test_no_kind_of_migration_begins(self):
        sidecar = self.start_sidecar(self.folder)
        for flags in ((), ("--now", "--yes")):
            self.assertIn("etcdbrctl", run(*self.machine.arguments(*flags), check=False).stderr)
        self.machine.etcd.stop()
        self.assertIn("etcdbrctl", run(*self.machine.pintle.process.arguments, check=False).stderr)
        self.assertEqual(os.listdir(self.machine.data_dir), ["member"])
        sidecar.kill()
        sidecar.wait()
        self.assertEqual(value(self.machine.pintle.start()), "old")

    def test_a_migrated_member_starts_with_a_warning(self):
        self.machine.etcd.stop()
        self.machine.pintle.start().stop()
        self.start_sidecar(self.folder)
        self.assertRegex(self.machine.pintle.start().process.log(), "the data directory is at risk.*etcdbrctl")

    def test_a_member_that_cannot_examine_it_goes_by_its_mounts(self):
        self.machine.etcd.process.stop(signal.SIGKILL)
        program, *flags = self.machine.pintle.process.arguments
        command = [*AS_NOBODY, shutil.copy(program, self.path("pintle")), *flags]
        run("chown", "-R", "65534:65534", self.folder)
        self.start_sidecar(self.folder)
        self.assertIn("cannot be examined", run(*command, check=False).stderr)
        # The same data, on a file system that the sidecar has not mounted.
        script = 'cp -a "$1" "$2" && mount -t tmpfs -o uid=65534,mode=700 none "$1" && cp -a "$2/member" "$1" && shift 2'
        self.machine.pintle.process.arguments = [
            "unshare", "--mount", "sh", "-c", script + ' && exec "$@"', "sh", self.machine.data_dir, self.path("copy"), *command]
        self.machine.pintle.process.start()
        wait_for("the migration", lambda: is_ready(self.machine.pintle.url))
        self.assertEqual(value(self.machine.pintle), "old")


if __name__ == "__main__":
    main()
