"""A member that has started with a wrong clock serves again once the clock is corrected. Only that process sees the wrong
time. Runs in a network namespace, because a keyring implies the default ports."""

import os
import unittest

from tests.lib import http1
from tests.lib.api import Api
from tests.lib.deadline import wait_for
from tests.lib.machines import can_make_them, enter
from tests.lib.member import Member, wait_ready
from tests.lib.pki import client_tls, issued_tls
from tests.lib.processes import BINARY, BUILD, Process, main, pintle, temporary_directory

API, METRICS = "https://127.0.0.1:6443", "http://127.0.0.1:2381"
NAMESPACE = "/api/v1/namespaces/default"


@unittest.skipUnless(can_make_them(), "needs root and network namespaces")
class WrongClockTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        enter()

    def setUp(self) -> None:
        self.directory = temporary_directory(self.addCleanup)
        self.link = f"{self.directory}/clock"
        self.env = {**os.environ, "LD_PRELOAD": f"{BUILD}/libe2e_wrong_clock.so", "PINTLE_CLOCK_LINK": self.link}
        self.assertTrue(os.path.exists(self.env["LD_PRELOAD"]))
        keyring = f"--keyring={self.directory}/m1.keyring"
        self.set_clock(-1000)
        pintle("certs", "m1=127.0.0.1", cwd=self.directory, env=self.env)
        pintle("certs", keyring, "--user=admin", "--group=system:masters", cwd=self.directory)
        self.api = Api(API, issued_tls(f"{self.directory}/admin"))
        self.member = Process("m1", self.directory,
                              [BINARY, keyring, f"--data-dir={self.directory}/data", "--listen-metrics-urls=" + METRICS])
        self.addCleanup(self.member.stop)

    def set_clock(self, days: int) -> None:
        os.symlink(str(days * 86400), self.link + ".new")
        os.replace(self.link + ".new", self.link)

    def boot(self, days: int) -> None:
        self.member.stop()
        self.set_clock(days)
        self.member.start(self.env)
        wait_ready(self.member, METRICS, API)

    def test_a_restart_with_the_right_time(self) -> None:
        for days in (400, -400, -20_000):
            self.boot(days)
            self.boot(0)
            self.api.get(NAMESPACE)

    def test_a_certificate_from_the_past_is_renewed_without_a_restart(self) -> None:
        self.boot(-900)
        self.assertEqual(self.api.status(NAMESPACE), 0)
        self.set_clock(0)
        self.api.wait_for(NAMESPACE)

    def test_a_client_that_was_rejected_and_keeps_its_connection(self) -> None:
        self.boot(400)
        with self.api.connect() as connection:
            def status() -> int:
                try:
                    return connection.request("GET", NAMESPACE).status
                except http1.ERRORS:
                    return 0
            self.assertEqual(status(), 401)
            self.set_clock(0)
            wait_for("the client to be accepted", lambda: status() == 200)

    def test_tokens_outlast_a_renewal_of_their_key_under_a_wrong_clock(self) -> None:
        pintle("certs", "--keyring=m1.keyring", "--user=old", "--group=system:masters", "--days=3000",
               cwd=self.directory, env=self.env)
        api = Api(API, client_tls((f"{self.directory}/old.crt", f"{self.directory}/old.key")))
        self.boot(-100)
        api.create(NAMESPACE + "/serviceaccounts", {"metadata": {"name": "a"}})
        tokens = {}
        for days in (-100, 0, 800):
            self.boot(days)
            tokens[days] = api.create(NAMESPACE + "/serviceaccounts/a/token", {"spec": {}})["status"]["token"]
        self.boot(0)
        self.assertEqual(Api(API, token=tokens[0]).status("/api"), 200)

    def test_a_self_signed_certificate(self) -> None:
        member = Member(self.directory, scheme="https")
        self.addCleanup(member.stop)
        self.set_clock(400)
        member.start("--auto-tls", env=self.env)
        trusting = client_tls(ca=f"{member.data_dir}/fixtures/client/cert.pem")
        self.assertEqual(http1.get(member.client_url + "/health", tls=trusting).status, 200)

    def test_a_self_signed_certificate_from_the_past(self) -> None:
        member = Member(self.directory, scheme="https")
        self.addCleanup(member.stop)
        self.set_clock(-400)
        member.start("--auto-tls", env=self.env)

        def status() -> int:
            return Api(member.client_url, client_tls(ca=f"{member.data_dir}/fixtures/client/cert.pem")).status("/health")
        self.assertEqual(status(), 0)
        self.set_clock(0)
        wait_for("a valid certificate", lambda: status() == 200)


if __name__ == "__main__":
    main()
