"""The procedure of docs/certificates.md, while clients write and watch: afterwards a lost machine's keyring opens nothing."""

import base64
import json
import re
import shutil

from tests.e2e.operations.keyring_machines import KeyringMachines
from tests.e2e.operations.machine_clients import Informer, SecureApi, Writer, check_all_seen
from tests.lib.api import Api
from tests.lib.deadline import DEADLINE
from tests.lib.machines import can_make_them, enter
from tests.lib.pki import client_tls, openssl
from tests.lib.processes import main, pintle

ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts"
SECRETS = "/api/v1/namespaces/kube-system/secrets"
EXTENSION_CAS = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


class KeyRotation(KeyringMachines):
    def issue(self, keyring, kind, name):
        return self.certs(kind, name, "--group=system:masters", keyring=keyring)

    def status(self, machine, port, path, stem=None, token=None):
        """Whatever CA the server has, so that only the server's own check decides. 0: the TLS handshake failed."""
        tls = client_tls(stem and (stem + ".crt", stem + ".key"))
        response = Api(f"https://{machine.address}:{port}", tls, token).response("GET", path)
        if response.status == 0:
            self.assertRegex(response.text, "^(SSL|ConnectionReset|RemoteDisconnected|BrokenPipe)")
        return response.status

    def statuses(self, port, path, **credential):
        return {self.status(machine, port, path, **credential) for machine in self.machines}

    def token_from(self, machine):
        status, response = SecureApi([machine], self.access).ask("POST", ACCOUNTS + "/app/token", {"spec": {}})
        self.assertEqual(status, 201, response)
        return response["status"]["token"]

    def bootstrap_token(self, name):
        data = {"token-id": name, "token-secret": "0123456789abcdef", "usage-bootstrap-authentication": "true"}
        secret = {"metadata": {"name": f"bootstrap-token-{name}"}, "type": "bootstrap.kubernetes.io/token", "stringData": data}
        self.assertEqual(SecureApi(self.machines, self.access).ask("POST", SECRETS, secret)[0], 201)
        return f"{name}.{data['token-secret']}"

    def roll_out(self, step, *members):
        out = f"{self.folder}/{step}"
        self.pintle("certs", f"--keyring={self.folder}/m1.keyring", f"--rotate={step}", f"--out={out}", *members)
        for machine in self.machines:
            shutil.copy(f"{out}/m{machine.number}.keyring", self.folder)
            self.members[machine.number].stop()
            self.members[machine.number] = self.member(machine)
            self.wait_ready(machine)
            self.goes_on(f"{step} on m{machine.number}")
            for issuer in self.machines:
                self.assertEqual(self.statuses(6443, "/api", token=self.token_from(issuer)), {200}, (step, machine.number))

    def test_a_lost_keyring_is_locked_out(self):
        self.etcd = self.issue("m1", "--etcd-client", "operator")
        self.access = self.issue("m1", "--user", "client")
        self.writer, informer = Writer(SecureApi(self.machines, self.access)), Informer(SecureApi(self.machines, self.access))
        self.writer.start()
        informer.start()
        self.goes_on("the start")
        self.wait_ready(self.machines[2])
        lost_peer = shutil.copytree(f"{self.folder}/m3.etcd/fixtures/keyring", f"{self.folder}/lost") + "/etcd"
        self.replace_the_third()
        self.assertEqual(self.writer.api.ask("POST", ACCOUNTS, {"metadata": {"name": "app"}})[0], 201)
        old = [(6443, "/api", {"stem": self.issue("m3", "--user", "finder")}),
               (6443, "/api", {"token": self.token_from(self.machines[0])}),
               (6443, "/api", {"token": self.bootstrap_token("before")}),
               (2379, "/version", {"stem": self.issue("m3", "--etcd-client", "etcd-finder")}),
               (2380, "/version", {"stem": lost_peer})]

        self.roll_out("start", *(f"m{m.number}={m.address}" for m in self.machines))
        ids = [re.findall(r'"rotation-id":"(\w+)"', self.members[m.number].log()) for m in self.machines]
        self.assertEqual((len(ids[0]), ids), (1, [ids[0]] * 3))
        self.etcd = self.issue("m1", "--etcd-client", "new-operator")
        self.access = self.issue("m1", "--user", "new-client")
        self.writer.api, informer.api = SecureApi(self.machines, self.access), SecureApi(self.machines, self.access)
        bundle = base64.b64encode(read(self.access + "-ca.crt").encode()).decode()
        self.assertIn(bundle, self.pintle("kubeconfig", f"--keyring={self.folder}/m1.keyring"))
        self.roll_out("switch")
        token = self.token_from(self.machines[0])
        for port, path, credential in old:
            self.assertEqual(self.statuses(port, path, **credential), {200}, (port, credential))

        self.roll_out("finish")
        for port, path, credential in old:
            self.assertLessEqual(self.statuses(port, path, **credential), {0, 401}, (port, credential))
        self.assertEqual(self.statuses(6443, "/api", token=token), {200})
        self.assertEqual(self.statuses(6443, "/api", token=self.bootstrap_token("later1")), {200})
        self.etcdctl("put", "after", "rotation")
        new_ca = json.loads(read(f"{self.folder}/m1.keyring"))["kubernetes-authority"]["certificate"]
        published = self.writer.api.ask("GET", EXTENSION_CAS)[1]["data"]
        self.assertEqual((published["client-ca-file"], published["requestheader-client-ca-file"]), (new_ca, new_ca))

        self.writer.stopped = True
        self.writer.join(DEADLINE)
        print(check_all_seen(self.writer, informer))

    def test_bootstrap_tokens_end_although_no_key_has_signed(self):
        self.check_bootstrap_tokens()

    def test_bootstrap_tokens_end_although_a_file_has_the_signing_key(self):
        openssl("genrsa", "-out", f"{self.folder}/sa.key", "2048")
        self.check_bootstrap_tokens(f"--api-service-account-signing-key-file={self.folder}/sa.key")

    def check_bootstrap_tokens(self, *flags):
        tokens = {}
        for step, name in ((None, "before"), ("start", "during"), ("switch", "later1"), ("finish", "later2")):
            if step:
                self.pintle("certs", f"--keyring={self.folder}/m1.keyring", f"--rotate={step}", f"--out={self.folder}/{step}",
                            *(f"m{m.number}={m.address}" for m in self.machines))
                for machine in self.machines:
                    self.members[machine.number].stop()
                    shutil.copy(f"{self.folder}/{step}/m{machine.number}.keyring", self.folder)
                self.members = {m.number: self.member(m, *flags) for m in self.machines}
            self.etcd, self.access = self.issue("m1", "--etcd-client", "etcd-" + name), self.issue("m1", "--user", name)
            for machine in self.machines:
                self.wait_ready(machine)
            tokens[name] = self.bootstrap_token(name)
        self.assertEqual({name: self.statuses(6443, "/api", token=token) for name, token in tokens.items()},
                         {"before": {401}, "during": {401}, "later1": {200}, "later2": {200}})

    def test_mistakes_are_reported(self):
        def certs(*arguments):
            return pintle("certs", f"--keyring={self.folder}/m1.keyring", f"--out={self.folder}/out", *arguments, check=False)
        done = certs("--rotate=finish")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("--rotate=start", done.stderr)
        self.assertEqual(certs("--rotate=start", "--group", "a", "m1=elsewhere").returncode, 2)
        self.assertIn(f"no longer include {self.machines[0].address}", certs("--rotate=start", "m1=elsewhere").stderr)


if __name__ == "__main__":
    if can_make_them():
        enter()
    main()
