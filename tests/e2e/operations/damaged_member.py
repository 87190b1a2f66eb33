"""A single member whose store can be damaged. It starts from a backup, so its WAL cannot rebuild the store."""

import json
import os
import random
import signal
import unittest
from pathlib import Path

from tests.lib.etcd import encoded
from tests.lib.etcd_servers import ALL_KEYS, QUICK
from tests.lib.member import Member
from tests.lib.processes import pintle, temporary_directory


def value(tag):
    """It ends a block, and is not compressed."""
    return random.Random(tag).randbytes(6000)


def pairs(member, **options):
    return member.gateway.must("kv/range", {**ALL_KEYS, **options}).get("kvs", [])


class DamagedMemberTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(temporary_directory(self.addCleanup))
        self.member = self.new_member()
        self.flags = list(QUICK)

    def new_path(self):
        return self.folder / os.urandom(6).hex()

    def new_member(self):
        member = Member(str(self.folder), self.new_path().name)
        self.addCleanup(member.stop, signal.SIGKILL)
        return member

    def begin(self, *flags):
        self.start()
        backup = self.backup()
        self.member.stop()
        self.member = self.new_member()
        self.flags += flags
        self.command("snapshot", "restore", backup)
        self.start()

    def start(self):
        self.member.start(*self.flags)

    def end_segment(self):
        self.member.stop()
        self.start()

    def command(self, *arguments, status=0):
        done = pintle(*arguments, "--", *self.member.command(*self.flags)[1:], check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def status(self):
        return json.loads(pintle("status", "--json", "--", *self.member.command(*self.flags)[1:], check=False).stdout)

    def archived(self):
        return ((self.status()["archive"] or {}).get("newest") or {}).get("revision", 0)

    def put(self, *tags):
        """The tag "a2" is a value of the key "a". Returns the last revision."""
        return [int(self.member.gateway.put(tag[:-1], value(tag))["header"]["revision"]) for tag in tags][-1]

    def delete(self, key):
        self.member.gateway.must("kv/deleterange", {"key": encoded(key)})

    def compact(self, revision):
        self.member.gateway.must("kv/compaction", {"revision": revision, "physical": True})

    def backup(self):
        path = self.new_path()
        self.member.etcdctl("snapshot", "save", path)
        return path

    def file_with(self, tag, pattern="store-*/*.ldb"):
        [path] = [path for path in Path(self.member.data_dir).rglob(pattern) if value(tag)[100:132] in path.read_bytes()]
        return path

    def flip(self, tag, *pattern):
        """A second call undoes it."""
        with self.file_with(tag, *pattern).open("r+b") as file:
            data = file.read()
            offset = data.index(value(tag)[100:132]) + 100
            file.seek(offset)
            file.write(bytes([data[offset] ^ 1]))
