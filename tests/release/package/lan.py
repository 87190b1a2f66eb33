"""The network between the machines of machine.py."""

import subprocess

from nodes.commands import run


class Lan:
    """10.0.0.0/24: a bridge in a network namespace of its own, without a route outside."""

    def __init__(self):
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.ip(self.holder.pid, "link add lan up type bridge\naddress add 10.0.0.254/24 dev lan")

    @staticmethod
    def ip(pid, commands):
        run(["nsenter", f"--target={pid}", "--net", "ip", "-batch", "-"], commands + "\n")

    def plug(self, pid, number):
        self.ip(self.holder.pid, f"link add port{number} master lan up type veth peer name eth0 netns {pid}")
        self.ip(pid, f"link set eth0 up\naddress add 10.0.0.{number}/24 dev eth0\nroute add default via 10.0.0.254")

    def connect(self, node, number):  # as deploy/nodes/network.py
        self.plug(node.pid(), number)
        node.write("/etc/resolv.conf", "nameserver 10.0.0.254\n", 0o644)

    def stop(self):
        self.holder.communicate()
