"""A person is asked wherever the output goes, and a time gives all earlier writes."""

import os
import pty
import shlex
import subprocess
import threading

from tests.e2e.undo.archived_cluster import ArchiveTest, now, put
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import BINARY, main


def typed(line: str, answer: bytes) -> str:
    """Runs a shell command on a terminal, and returns what that shows."""
    terminal, far_end = pty.openpty()
    os.write(terminal, answer)
    shown = b""
    with subprocess.Popen(["sh", "-c", line], stdin=far_end, stdout=far_end, stderr=far_end) as shell:
        os.close(far_end)
        watchdog = threading.Timer(DEADLINE, shell.kill)
        watchdog.start()
        try:
            while chunk := os.read(terminal, 65536):
                shown += chunk
        except OSError:  # the command has ended
            pass
        watchdog.cancel()
    os.close(terminal)
    return shown.decode()


class RefusedLosses(ArchiveTest):
    def test_a_person_sees_the_plan_and_is_asked_wherever_the_output_goes(self) -> None:
        self.start()
        old = put(self.cluster, "/config/db", "old")
        self.wait_archived(put(self.cluster, "/config/db", "new"))
        undo = shlex.join([BINARY, "undo", "--prefix=/config/", f"--at={old}", "--overwrite", "--",
                           *self.cluster.members[0].arguments[1:]])
        for redirection in ("", "| cat", "2>&1 | cat >/dev/null", "2>/dev/null", ">/dev/null 2>&1", ">&- 2>&-"):
            with self.subTest(redirection):
                self.assertRegex(typed(f"{undo} {redirection}", b"n\n"), r"(?s)/config/db.*put 1 key.*Continue\?")
                self.assertEqual(self.cluster.gateway().get("/config/db"), b"new")
        self.assertEqual(typed(f"{undo} >/dev/null", b"y\n").count("/config/db"), 1)
        self.assertEqual(self.cluster.gateway().get("/config/db"), b"old")

    def test_a_time_among_writes_that_a_member_caught_up_with_is_exact(self) -> None:
        self.cluster = self.new_cluster(3)
        late = self.cluster.members[0]
        for i, member in enumerate(self.cluster.members):
            member.arguments.append(f"--archive={self.archive}{i or ''}")

        def has(revision: int) -> bool:
            return any(int(each.name.split("-")[1]) >= revision for each in self.archive.glob("*/*/**/[0-9]*-[0-9]*"))
        self.cluster.start()
        wait_for("its archive", lambda: list(self.archive.glob("*/base/*")))
        late.stop()
        self.cluster.wait_ready(1)
        wait_for("a leader", lambda: self.cluster.gateway(1).request("kv/deleterange", {"key": "AA=="})[0] == 200)
        for i in range(5):
            self.cluster.gateway(1).put(f"order/{i}", "paid")
        time = now()
        self.cluster.restart(0)
        last = put(self.cluster, "later")
        wait_for("its archive", lambda: self.pintle("archive", "list").count(f"revision {last}") or has(last))

        self.assertIn(f"revision {last - 1} ", self.export(f"--at={time}"))


if __name__ == "__main__":
    main()
