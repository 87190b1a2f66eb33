"""One member with etcd's flags, and what it means that a member is ready."""

import glob
import os

from tests.lib import etcd, http1
from tests.lib.api import Api
from tests.lib.deadline import wait_for
from tests.lib.processes import MEMBER, Process, free_ports


def is_ready(client_url=None, api_url=None, tls=None, data_dir=None, api_token=None):
    """The one meaning of "ready": a leader, a recorded member list, and the API's first writes.

    Pass all that the member has. `tls` is for the client URL. `data_dir` is only for a Pintle of this release."""
    if client_url:
        if http1.get(client_url + "/health", tls=tls).status != 200:
            return False
        # A member that rejects the request is a learner, or has authentication enabled or no gateway.
        status, listed = etcd.Gateway(client_url, tls).request("cluster/member/list")
        if status == 0 or status >= 500 and "not supported for learner" not in str(listed):
            return False
        if status == 200 and not any(
                member["ID"] == listed["header"]["member_id"] and "clientURLs" in member for member in listed["members"]):
            return False
    if data_dir and not glob.glob(glob.escape(data_dir) + "/**/member/peers", recursive=True):
        return False
    return not api_url or Api(api_url, token=api_token).status("/readyz") == 200


def wait_ready(process, *arguments, **options):
    """Waits for is_ready() with the other arguments. Fails at once if the process exits."""
    def ready():
        assert process.pid(), f"{process.name} has exited:\n{process.log_tail()}"
        return is_ready(*arguments, **options)
    wait_for(f"{process.name} to be ready", ready)


def member_flags(name, data_dir, client_url, peer_url, initial_cluster=None):
    """Those that Pintle and etcd share. Without `initial_cluster`, the member is alone."""
    return [f"--name={name}", f"--data-dir={data_dir}",
            f"--listen-client-urls={client_url}", f"--advertise-client-urls={client_url}",
            f"--listen-peer-urls={peer_url}", f"--initial-advertise-peer-urls={peer_url}",
            f"--initial-cluster={initial_cluster or f'{name}={peer_url}'}"]


class Member:
    """A Pintle or an etcd on free loopback ports, with its data and log in `directory`. The caller stops it."""

    def __init__(self, directory, name="m", api=False, scheme="http", tls=None):
        self.directory, self.name, self.tls = directory, name, tls
        self.data_dir = os.path.join(directory, name + ".etcd")
        self.client_port, self.peer_port, self.api_port = free_ports(3)
        self.client_url = f"{scheme}://127.0.0.1:{self.client_port}"
        self.peer_url = f"http://127.0.0.1:{self.peer_port}"
        self.api_url = f"http://127.0.0.1:{self.api_port}" if api else None
        self.gateway = etcd.Gateway(self.client_url, tls)
        self.api = Api(self.api_url) if api else None
        self.program = MEMBER
        self.process = Process(name, directory, [])

    def command(self, *flags, program=MEMBER, initial_cluster=None):
        """`flags` replace the defaults of the same name."""
        defaults = member_flags(self.name, self.data_dir, self.client_url, self.peer_url, initial_cluster)
        defaults += [f"--api-listen-url={self.api_url}"] if self.api_url else []
        given = {flag.partition("=")[0] for flag in flags}
        return [program, *(flag for flag in defaults if flag.partition("=")[0] not in given), *flags]

    def start(self, *flags, program=MEMBER, initial_cluster=None, wrapper=(), env=None, wait=True):
        self.program = program
        self.process.arguments = [*wrapper, *self.command(*flags, program=program, initial_cluster=initial_cluster)]
        self.process.start(env)
        if wait:
            self.wait_ready()
        return self

    def wait_ready(self):
        wait_ready(self.process, self.client_url, self.api_url, self.tls, self.data_dir if self.program == MEMBER else None)

    def stop(self, *signal_number):
        return self.process.stop(*signal_number)

    def log(self):
        return self.process.log()

    def etcdctl(self, *arguments, **options):
        return etcd.etcdctl(*arguments, endpoints=self.client_url, **options)
