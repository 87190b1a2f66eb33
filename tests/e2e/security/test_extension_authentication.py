"""The ConfigMap extension-apiserver-authentication follows the flags and the CA files, as the listener does."""

import json
import unittest
from pathlib import Path

from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.deadline import wait_for
from tests.lib.pki import Authority
from tests.lib.processes import main

CONFIG_MAP = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"


def pem(authority):
    return Path(authority.ca).read_text()


class ExtensionAuthentication(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())

    def published(self, key):
        return self.api.request("GET", CONFIG_MAP)[1].get("data", {}).get(key, "")

    def start_with_proxy(self, proxy, name):
        self.api.start("--client-ca-file=" + self.api.write("clients", pem(self.api.users)),
                       "--requestheader-client-ca-file=" + self.api.write("proxies", pem(proxy)),
                       "--requestheader-allowed-names=" + name, "--requestheader-username-headers=X-Remote-User")

    def test_it_exists_without_a_front_proxy(self):
        self.api.start()
        wait_for("the ConfigMap", lambda: self.published("client-ca-file"))
        self.assertEqual(self.api.request("GET", CONFIG_MAP)[1]["data"], {"client-ca-file": pem(self.api.users)})

    @pintle_only  # kube-apiserver has this rule since 1.35
    def test_a_ca_of_both_users_and_proxies_needs_allowed_names(self):
        bundle = self.api.write("proxies", pem(Authority(self.api.directory, "proxy")) + pem(self.api.users))
        flags = ("--client-ca-file=" + self.api.write("clients", pem(self.api.users)), "--requestheader-client-ca-file=" + bundle,
                 "--requestheader-username-headers=X-Remote-User")
        with self.assertRaisesRegex(AssertionError, "contain overlapping certificates"):
            self.api.start(*flags)
        self.api.start(*flags, "--requestheader-allowed-names=front")
        certificate = self.api.users.sign("ann", "ann")
        self.assertEqual(self.api.username(certificate=certificate, headers={"X-Remote-User": "bea"}), "ann")

    def test_new_allowed_names_join_the_published_ones(self):
        proxy = Authority(self.api.directory, "proxy")
        for names in (["first"], ["first", "second"]):
            self.start_with_proxy(proxy, names[-1])
            wait_for(str(names), lambda names=names: json.loads(self.published("requestheader-allowed-names") or "[]") == names)
            self.api.stop()

    def test_new_cas_are_trusted_and_published_and_a_bad_file_is_not(self):
        old_proxy, proxy, users = (Authority(self.api.directory, name) for name in ("old-proxy", "proxy", "new-users"))
        ann, front = users.sign("ann", "ann"), proxy.sign("front", "front")

        def usernames():
            return [self.api.username(certificate=each, headers={"X-Remote-User": "bea"}) for each in (ann, front)]

        def is_published():
            return pem(users) in self.published("client-ca-file") and pem(proxy) in self.published("requestheader-client-ca-file")
        self.start_with_proxy(old_proxy, "front")
        self.assertEqual(usernames(), [401, 401])
        self.api.write("clients", pem(users))
        self.api.write("proxies", pem(proxy))
        wait_for("the new CAs", lambda: usernames() == ["ann", "bea"] and is_published())
        self.api.write("clients", pem(self.api.users)[:200])
        self.api.wait_for_log("failed to reload a CA")
        self.assertEqual((usernames(), is_published()), (["ann", "bea"], True))


if __name__ == "__main__":
    main()
