"""What the migration tests share: `pintle migrate` and `pintle rollback` on one member."""

import os
import subprocess
import threading

from tests.lib.deadline import DEADLINE
from tests.lib.etcd import Gateway
from tests.lib.processes import BINARY, pintle

# etcd prints its settings, which also contain the word "proxy".
PROXY_GUARD = r"[Bb]oth member and proxy directories exist|proxy/\.touch: not a directory|v2 http proxy has already been"


def value(server, **options):
    return (server.gateway.get("key", **options) or b"").decode()


def roll_back(server, *more, check=True):
    flags = [flag for flag in server.process.arguments if flag.startswith(("--data-dir", "--wal-dir"))]
    return pintle("rollback", *flags, *more, check=check)


class Machine:
    """One member: its etcd, its Pintle, and the operator's command."""

    def __init__(self, test, tools, name, **options):
        self.test, self.data_dir = test, test.path(f"{name}-{tools.series}")
        self.etcd, self.pintle = (test.server(name, binary, self.data_dir, tools.etcdctl, **options)
                                  for binary in (tools.etcd, BINARY))
        self.command = None

    def arguments(self, *more):
        return [BINARY, "migrate", *more, "--data-dir=" + self.data_dir, "--no-service"]

    def post(self, path, body, token=""):
        return Gateway(self.etcd.url, token=token).request(path, body)[1]

    def migrate(self, *more):
        self.command = subprocess.Popen(self.arguments(*more), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.test.addCleanup(self.kill_command, self.command)
        return self

    @staticmethod
    def kill_command(command):
        command.kill()
        command.communicate()

    def until(self, words):
        """Reads the command's output, and starts Pintle when it says so."""
        said = ""
        watchdog = threading.Timer(DEADLINE, self.command.kill)
        watchdog.start()
        try:
            for line in self.command.stdout:
                said += line
                if "start Pintle now" in line and self.pintle.process.pid() is None:
                    self.pintle.process.start()
                if words in line:
                    return said
        finally:
            watchdog.cancel()
        raise AssertionError(f"never said {words!r}:\n{said}\n{self.pintle.process.log_tail()}")

    def finish(self):
        self.until("this member runs Pintle")
        self.test.assertEqual(self.command.wait(DEADLINE), 0)
        self.test.assertIsNone(self.etcd.process.pid())
        self.test.assertEqual(sorted(os.listdir(self.data_dir)), ["member", "pintle", "proxy"])
