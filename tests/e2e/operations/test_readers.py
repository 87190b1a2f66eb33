"""Files, URLs, durations and kubeconfigs, in the forms that the member and the commands must agree on."""

import json
import os
import unittest
from pathlib import Path

from tests.lib.member import Member
from tests.lib.pki import Authority
from tests.lib.processes import main, pintle, run, temporary_directory


class OneMember(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = temporary_directory(self.addCleanup)
        self.member = Member(self.directory, api=True)
        self.addCleanup(self.member.stop)

    def test_commands_reach_unix_sockets(self) -> None:
        authority = Authority(self.directory, "ca")
        certificate, key = authority.sign("m", "m", "DNS:localhost", days=365)
        plain, secure = f"unix://{self.directory}/plain", f"unixs://{self.directory}/secure"
        self.member.peer_url = f"unix://{self.directory}/peer"
        self.member.start(f"--listen-client-urls={self.member.client_url},{plain},{secure}", f"--advertise-client-urls={plain}",
                          f"--cert-file={certificate}", f"--key-file={key}", "--archive=none")
        backup = self.directory + "/backup"
        for url in (plain, plain.replace("://", ":"), secure):
            pintle("snapshot", "save", backup, f"--endpoints={url}", f"--cacert={authority.ca}")
            os.remove(backup)
        self.assertIn("certificate", pintle("snapshot", "save", backup, f"--endpoints={secure}", check=False).stderr)
        self.assertIn("is healthy", pintle("status", f"--data-dir={self.member.data_dir}").stdout)

    def test_a_change_of_members_goes_to_no_other_cluster(self) -> None:
        socket = f"unix://{self.directory}/socket"
        other = Member(self.directory, "other")
        self.addCleanup(other.stop)
        other.start(f"--listen-client-urls={other.client_url},{socket}")
        self.member.start(f"--advertise-client-urls={socket}")
        added = self.member.gateway.must("cluster/member/add", {"peerURLs": [socket + "-learner"], "isLearner": True})
        done = pintle("member", "remove", f"{int(added['member']['ID']):x}", "--yes", f"--data-dir={self.member.data_dir}",
                      check=False)
        self.assertIn("a member of another cluster listens there", done.stdout + done.stderr)

    def test_a_clients_kubeconfig_may_have_any_line_ends(self) -> None:
        path = Path(self.directory, "kubeconfig")
        lines = ["current-context: a", "contexts:", "- name: a", "  context:", "    cluster: last", ""]
        for end, encoding in (("\r", "utf-8"), ("\r\n", "utf-8-sig"), ("\r\n", "utf-16")):
            path.write_bytes(end.join(lines).encode(encoding))
            self.assertIn("has no cluster 'last'", pintle("controllers", f"--kubeconfig={path}", check=False).stderr)

    def test_a_file_may_be_a_pipe(self) -> None:
        self.member.start("--api-token-auth-file=/dev/stdin",
                          wrapper=("bash", "-c", 'exec "$@" < <(echo secret,jane,1)', "-"))
        for token, status in (("secret", 200), ("other", 401)):
            self.assertEqual(self.member.api.request("GET", "/api", headers={"Authorization": "Bearer " + token})[0], status)

    def test_a_webhooks_kubeconfig_that_cannot_be_honored_is_rejected(self) -> None:
        path = Path(self.directory, "kubeconfig")
        for cluster, user, error in (({}, {"exec": {"command": "login"}}, "is not supported"),
                                     ({"proxy-url": self.member.client_url}, {}, "proxy-url is not supported"),
                                     ({"certificate-authority-data": "!"}, {}, "is not base64")):
            server = {"server": f"https://127.0.0.1:{self.member.client_port}", **cluster}
            path.write_text(json.dumps({"clusters": [{"cluster": server}], "users": [{"user": user}]}))
            self.assertIn(error, run(*self.member.command(f"--api-audit-webhook-config-file={path}"), check=False).stderr)


if __name__ == "__main__":
    main()
