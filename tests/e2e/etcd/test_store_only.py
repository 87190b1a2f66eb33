"""The program that has only the store (store_only.cc) serves etcd's API, and rejects the Kubernetes API's settings."""
import os
import unittest

from tests.lib.member import Member
from tests.lib.processes import BUILD, main, run, temporary_directory

PROGRAM = os.path.join(BUILD, "e2e_store_only")


class StoreOnly(unittest.TestCase):
    def setUp(self):
        self.member = Member(temporary_directory(self.addCleanup))
        self.addCleanup(self.member.stop)

    def test_rejects_the_settings_of_the_api_before_it_creates_data(self):
        for flag in (f"--api-listen-url=http://127.0.0.1:{self.member.api_port}", "--api-event-ttl=1h", "--api-enabled=true"):
            with self.subTest(flag):
                done = run(*self.member.command(flag, program=PROGRAM), check=False)
                self.assertEqual(done.returncode, 1)
                self.assertIn("this program has no Kubernetes API: remove " + flag.partition("=")[0], done.stderr)
                self.assertFalse(os.path.exists(self.member.data_dir))

    def test_shares_its_data_with_pintle(self):
        self.member.start("--api-enabled=false", program=PROGRAM)
        self.member.etcdctl("put", "key", "value")
        self.member.stop()
        self.member.start()
        self.assertEqual(self.member.etcdctl("get", "key").stdout.split(), ["key", "value"])


if __name__ == "__main__":
    main()
