#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../python" "$0" "$@"'
"""deploy/up installs only what it needs, can use an installed binary, and does not send its own requests to a proxy."""

import os
import select
import shutil
import socket
import sys
import unittest
from pathlib import Path

from tests.lib.processes import BINARY, ROOT, run, temporary_directory

DEPLOY = Path(ROOT, "deploy")


class UpTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(temporary_directory(self.addCleanup))

    def packages(self, *flags: str, path: str = ":" + os.environ["PATH"]) -> set[str]:
        """What deploy/setup would install on a machine that has nothing."""
        (self.directory / "dpkg-query").write_text("#!/bin/sh\nexit 1\n")
        (self.directory / "dpkg-query").chmod(0o755)
        done = run(DEPLOY / "setup", "--check", *flags, env={"PATH": f"{self.directory}{path}"}, check=False)
        self.assertEqual(done.returncode, 1)
        return set(done.stdout.splitlines()[0].removeprefix("[setup] missing packages: ").split())

    def test_installs_no_test_tools(self) -> None:
        everything = self.packages()
        test_tools = {"chromium-headless-shell", "clang", "valgrind", "libgtest-dev", "mmdebstrap"}
        self.assertLess(test_tools, everything)
        for scope in ("--cluster", "--nodes", "--build"):
            self.assertLess(self.packages(scope), everything - test_tools, scope)
        self.assertEqual(self.packages("--tests") & test_tools, {"libgtest-dev"})
        self.assertLess({"g++", "libleveldb-dev"}, self.packages("--cluster"))

    def test_accepts_etcdctl_from_path(self) -> None:
        for tool in ("bash", "dirname", "grep", "uname", "apt-get"):
            (self.directory / tool).symlink_to(shutil.which(tool))
        self.assertEqual(self.packages("--cluster", "--no-build", path=""), {"python3", "etcd-client"})
        (self.directory / "etcdctl").symlink_to("/bin/true")
        self.assertEqual(self.packages("--cluster", "--no-build", path=""), {"python3"})

    def test_a_failed_sudo_keeps_the_build(self) -> None:
        shutil.copytree(DEPLOY, self.directory / "deploy")
        cache = self.directory / "build/release/CMakeCache.txt"
        cache.parent.mkdir(parents=True)
        cache.touch()
        for tool, script in {"id": "echo 1000", "sudo": "exit 1", "dpkg-query": "exit 1", "micromamba": "exit 1"}.items():
            (self.directory / tool).write_text(f"#!/bin/sh\n{script}\n")
            (self.directory / tool).chmod(0o755)
        done = run(self.directory / "deploy/setup", "--tests", env={"PATH": f"{self.directory}:{os.environ['PATH']}"},
                   check=False)
        self.assertRegex(done.stderr, "as root, install .*libgtest-dev")
        self.assertEqual(list((self.directory / "build").iterdir()), [cache.parent])
        self.assertTrue(cache.exists())

    def test_a_failed_setup_does_not_remember_the_binary(self) -> None:
        shutil.copytree(DEPLOY, self.directory / "deploy")
        (self.directory / "deploy/setup").write_text("#!/bin/sh\nexit 7\n")
        done = run(self.directory / "deploy/up", "--binary", os.path.abspath(BINARY), env={"PATH": os.environ["PATH"]},
                   check=False)
        self.assertEqual(done.returncode, 7)
        self.assertFalse((self.directory / "build").exists())

    def test_the_binary_is_hardened(self) -> None:
        headers = run("readelf", "--wide", "--dynamic", "--segments", "--dyn-syms", BINARY).stdout
        for sign in ("GNU_RELRO", "BIND_NOW", " PIE", "__stack_chk_fail", "printf_chk"):
            self.assertIn(sign, headers)

    def test_uses_and_remembers_an_installed_binary(self) -> None:
        installed = self.directory / "bin"
        installed.mkdir()
        (installed / "pintle").symlink_to(os.path.abspath(BINARY))
        (installed / "cmake").symlink_to("/bin/false")  # a build would fail
        environment = {**os.environ, "PATH": f"{installed}:{os.environ['PATH']}", "PINTLE_BINARY": "",
                       "PINTLE_CLUSTER": str(self.directory / "cluster")}
        self.addCleanup(run, DEPLOY / "down", env=environment)
        for name, content in (("pintle-broken", "\x7fELF"), ("pintle-other", "#!/bin/sh\necho pintle\n")):
            (installed / name).write_text(content)
            (installed / name).chmod(0o755)
        for wrong in ("cmake", "nothing", "pintle-broken"):
            self.assertIn("is not a pintle", run(DEPLOY / "up", "--binary", wrong, env=environment, check=False).stderr)
        for flags in (["--binary", "pintle", "--members", "1"], []):
            self.assertIn("[deploy/up] ready", run(DEPLOY / "up", "--no-example", *flags, env=environment).stdout)
            other = run(DEPLOY / "up", "--binary", installed / "pintle-other", env=environment, check=False)
            self.assertIn("run deploy/down first", other.stderr)
            run(DEPLOY / "down", env=environment)

    def test_bypasses_the_proxy(self) -> None:
        proxy = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        url = f"http://127.0.0.1:{proxy.getsockname()[1]}"
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        environment |= {"HTTPS_PROXY": url, "http_proxy": url, "PINTLE_CLUSTER": str(self.directory / "cluster")}
        self.addCleanup(run, sys.executable, DEPLOY / "down", env=environment)
        done = run(sys.executable, DEPLOY / "up.py", "--members", "1", "--no-example", env=environment, check=False)
        self.assertEqual(select.select([proxy], [], [], 0)[0], [], "the proxy received a connection")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
