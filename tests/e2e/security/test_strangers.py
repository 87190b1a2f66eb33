"""What a request without credentials gets under each authorization mode. With PINTLE_APISERVER, it checks kube-apiserver."""

import unittest

from tests.e2e.api.envtest_plane import ControlPlane
from tests.lib.api import CORE, Api
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.deadline import wait_for
from tests.lib.member import Member
from tests.lib.processes import main, pintle, temporary_directory

PATHS = (CORE + "/secrets", "/api", "/metrics", "/openid/v1/jwks", "/version", "/healthz")
UNKNOWN, FORBIDDEN, PUBLIC = (401,) * 6, (403,) * 6, (403, 403, 403, 403, 200, 200)
BY_MODES = {"AlwaysAllow": UNKNOWN, "RBAC,AlwaysAllow": UNKNOWN, "AlwaysDeny,AlwaysAllow": UNKNOWN,
            "AlwaysDeny": FORBIDDEN, "Node": FORBIDDEN, "Node,RBAC": PUBLIC}
# kube-apiserver's flags, with the authentication configuration's field "anonymous".
BY_FILE = ((["--authorization-mode=AlwaysAllow"], {}, UNKNOWN),
           (["--authorization-mode=AlwaysAllow"], {"anonymous": {"enabled": True, "conditions": [{"path": "/healthz"}]}},
            (*UNKNOWN[:5], 200)),
           (["--authorization-mode=RBAC"], {"anonymous": {"enabled": False}}, UNKNOWN),
           (["--authorization-mode=RBAC", "--anonymous-auth=false"], {}, UNKNOWN))


def statuses(api: Api) -> tuple[int, ...]:
    return tuple(api.status(path) for path in PATHS)


class Strangers(unittest.TestCase):
    def test_kube_apiservers_flags(self) -> None:
        for modes, expected in {**BY_MODES, "": UNKNOWN}.items():
            with self.subTest(modes), ApiServer() as server:
                server.start(f"--authorization-mode={modes}")
                self.assertEqual(statuses(server.client(None)), expected)

    def test_the_configuration_files(self) -> None:
        for flags, fields, expected in BY_FILE:
            with self.subTest((flags, fields)), ApiServer() as server:
                server.start(*flags, "--authentication-config=" + server.authentication_config(**fields))
                self.assertEqual(statuses(server.client(None)), expected)
        for flags, expected in (([], (200,) * 6), (["--anonymous-auth=false"], UNKNOWN)):
            with self.subTest(flags), ApiServer() as server:
                path = server.authorization_config({"type": "AlwaysAllow", "name": "alwaysallow"})
                server.start(*flags, "--authorization-config=" + path)
                self.assertEqual(statuses(server.client(None)), expected)

    @pintle_only
    def test_envtest(self) -> None:
        folder = temporary_directory(self.addCleanup)
        assets = pintle("envtest", f"--dir={folder}/assets").stdout.strip()
        for modes, expected in {**BY_MODES, "": UNKNOWN}.items():
            with self.subTest(modes):
                plane = ControlPlane(assets, folder)
                self.addCleanup(plane.close)
                plane.start_etcd()
                flags = [each.replace("mode=RBAC", f"mode={modes}") for each in plane.apiserver_arguments()]
                plane.start("kube-apiserver", flags, lambda plane=plane: plane.admin.status("/readyz") == 200)
                self.assertEqual(statuses(plane.anonymous), expected)
                plane.admin.create("/api/v1/namespaces/kube-system/secrets", {
                    "metadata": {"name": "bootstrap-token-abcdef"}, "type": "bootstrap.kubernetes.io/token", "stringData": {
                        "token-id": "abcdef", "token-secret": "0" * 16, "usage-bootstrap-authentication": "true"}})
                bearer = {"Authorization": "Bearer abcdef." + "0" * 16}
                self.assertEqual(plane.anonymous.request("GET", "/api", headers=bearer)[0], 401)

    @pintle_only
    def test_the_members_own_flags(self) -> None:
        folder = temporary_directory(self.addCleanup)
        with open(folder + "/tokens", "w", encoding="ascii") as file:
            file.write("admin,admin,1,system:masters\n")
        rows = [([f"--api-token-auth-file={folder}/tokens", f"--api-authorization-mode={modes}"], expected)
                for modes, expected in BY_MODES.items()]
        for i, (flags, expected) in enumerate([*rows, (["--api-anonymous-auth=false"], UNKNOWN)]):
            with self.subTest(flags):
                member = Member(folder, f"m{i}", api=True)
                self.addCleanup(member.stop)
                member.start(*flags, wait=False)
                admin = Api(member.api_url, token="admin")
                wait_for("the API", lambda admin=admin: admin.status("/readyz") in (200, 401))
                self.assertEqual(statuses(member.api), expected)


if __name__ == "__main__":
    main()
