"""`pintle migrate` with a standby of release 1.1.0, as when the image is older than the command."""

from tests.e2e.migration.migrated_members import Machine
from tests.lib.etcd_servers import ServerTest, tools_of
from tests.lib.processes import BINARY, free_ports, main
from tests.release.upgrade import released


class OlderStandbyTest(ServerTest):
    def test_only_an_older_standby_causes_a_warning(self) -> None:
        warned = {}
        for name, program in (("old", released.binary("e7457e30")), ("new", BINARY)):
            machine = Machine(self, tools_of("3.5"), name, ports=free_ports(2))
            machine.pintle.process.arguments[0] = program
            machine.etcd.start()
            warned[name] = "warning: users and roles are not compared" in machine.migrate().until("switching")
            machine.finish()
        self.assertEqual(warned, {"old": True, "new": False})


if __name__ == "__main__":
    main()
