"""Doubtful flags and files with which a member still starts, safely and with a warning."""

import ssl
import unittest

from tests.lib import http1
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.pki import client_tls
from tests.lib.processes import main


class LenientStart(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())

    def test_the_last_line_with_a_token_counts(self):
        self.api.start("--token-auth-file=" + self.api.write("twice", "admin,admin,1,system:masters\nt,ann,2\nt,bea,3\n"))
        self.assertEqual(self.api.username("t"), "bea")
        self.api.wait_for_log("line 3 of the token file repeats a token")

    @pintle_only
    def test_cipher_suites_of_tls_1_3_alone_turn_tls_1_2_off(self):
        self.api.start("--tls-cipher-suites=TLS_AES_128_GCM_SHA256")
        older = client_tls()
        older.maximum_version = ssl.TLSVersion.TLSv1_2
        older.set_ciphers("ALL:@SECLEVEL=0")
        self.assertEqual(http1.get(self.api.url + "/livez", tls=older).status, 0)
        self.api.wait_for_log("only TLS 1.3 is used")


if __name__ == "__main__":
    main()
