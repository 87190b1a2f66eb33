"""Three machines with addresses of their own and TLS everywhere, started with nothing but their keyrings, and what happens to
machines: links fail, certificates are renewed, one is lost for good and replaced. Meanwhile clients write and watch: nothing
that was acknowledged is lost, and the watcher misses nothing."""

import shutil
import signal
import time

from tests.e2e.operations.keyring_machines import KeyringMachines
from tests.e2e.operations.machine_clients import Informer, SecureApi, Writer, check_all_seen
from tests.lib.deadline import DEADLINE
from tests.lib.machines import can_make_them, enter
from tests.lib.processes import main


class ThreeMachines(KeyringMachines):
    def test_what_happens_to_machines(self) -> None:
        self.etcd = self.certs("--etcd-client", "operator")
        self.access = self.certs("--user", "client", "--group=system:masters")
        self.writer = Writer(SecureApi(self.machines, self.access))
        self.informer = Informer(SecureApi(self.machines, self.access))
        self.writer.start()
        self.informer.start()
        self.goes_on("the start")
        for one, two in ((0, 1), (1, 2), (0, 2)):
            self.machines[one].cut_from(self.machines[two])
            self.goes_on(f"the link between {one + 1} and {two + 1} was cut")
            time.sleep(2)  # longer than an election timeout
            self.machines[one].join(self.machines[two])
            self.goes_on("it was mended")
        for machine in self.machines:  # a new certificate, and a restart, for each
            self.members[machine.number].stop()
            shutil.rmtree(f"{self.folder}/m{machine.number}.etcd/fixtures/keyring")
            self.members[machine.number] = self.member(machine)
            self.goes_on(f"{machine.number} was restarted with a new certificate")
        self.replace_the_third()
        self.lose_another()
        self.writer.stopped = True
        self.writer.join(DEADLINE)
        print(check_all_seen(self.writer, self.informer))

    def lose_another(self) -> None:
        self.members[1].stop(signal.SIGKILL)  # the new one is needed for a quorum
        self.goes_on("one of the old machines stopped, too")
        self.members[1] = self.member(self.machines[0])
        self.goes_on("it came back")


if __name__ == "__main__":
    if can_make_them():
        enter()
    main()
