"""Release 1.2.0 refuses a data directory of the newest feature level, wherever the member list is, and harms nothing."""

import json
import signal
import unittest
from pathlib import Path

from tests.lib.deadline import wait_for
from tests.lib.member import Member
from tests.lib.processes import main, pintle, run, temporary_directory
from tests.release.upgrade import released

ONLY_IN_THE_WAL = signal.SIGKILL, "request of kind 205"
IN_THE_STORE = signal.SIGTERM, "cannot read the member list"


class RefusalTest(unittest.TestCase):
    def members(self, count: int, initial: int, *flags: str) -> list[Member]:
        """Starts the first `initial` of them."""
        directory = temporary_directory(self.addCleanup)
        members = [Member(directory, f"m{i}") for i in range(count)]
        for member in members:
            self.addCleanup(member.stop)
        for member in members[:initial]:
            member.start(*flags, initial_cluster=self.listed(members[:initial]), wait=False)
        for member in members[:initial]:
            member.wait_ready()
        members[0].gateway.put("key", "value")
        return members

    @staticmethod
    def listed(members: list[Member]) -> str:
        return ",".join(f"{member.name}={member.peer_url}" for member in members)

    def assert_refused(self, member: Member, message: str, *flags: str) -> None:
        done = run(*member.command(*flags, program=released.binary(released.LAST_OF_LEVEL_5)), check=False)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, message + ".*newer version")

    def test_a_start(self) -> None:
        for number, message in (ONLY_IN_THE_WAL, IN_THE_STORE):
            [member] = self.members(1, 1)
            member.stop(number)
            self.assert_refused(member, message)
            self.assertEqual(member.start().gateway.get("key"), b"value")

    def test_a_recovery_is_completed_by_this_release(self) -> None:
        for number, message in (ONLY_IN_THE_WAL, IN_THE_STORE):
            survivor, lost = self.members(2, 2)
            survivor.stop(number)
            lost.stop()
            self.assert_refused(survivor, message, "--force-new-cluster")
            survivor.start("--force-new-cluster")
            self.assertEqual(survivor.gateway.get("key"), b"value")
            self.assertEqual([each["name"] for each in survivor.gateway.must("cluster/member/list")["members"]], ["m0"])

    def test_a_shared_keyring_until_it_is_edited_as_the_release_notes_say(self) -> None:
        directory = temporary_directory(self.addCleanup)
        pintle("certs", "--shared", cwd=directory)
        keyring = Path(directory, "keyring")
        issue = released.binary(released.LAST_OF_LEVEL_5), "certs", f"--keyring={keyring}", "--user=jo"
        self.assertIn("newer version", run(*issue, cwd=directory, check=False).stderr)
        secrets = json.loads(keyring.read_text())
        keyring.write_text(json.dumps(secrets | {"pintle-keyring": 1, "member": "m1", "members": {"m1": ["10.0.0.1"]}}))
        run(*issue, cwd=directory)
        self.assertEqual(Path(directory, "jo-ca.crt").read_text(), secrets["kubernetes-authority"]["certificate"])

    def test_a_store_from_a_snapshot(self) -> None:
        first, second = self.members(2, 1)
        first.stop()
        first.start("--snapshot-catchup-entries=0")
        first.gateway.must("cluster/member/add", {"peerURLs": [second.peer_url]})
        second.start("--initial-cluster-state=existing", initial_cluster=self.listed([first, second]))
        self.assertIn("installed a snapshot", second.log())
        second.stop(signal.SIGKILL)
        self.assert_refused(second, IN_THE_STORE[1])
        second.start()
        wait_for("the key", lambda: second.gateway.get("key") == b"value")


if __name__ == "__main__":
    main()
