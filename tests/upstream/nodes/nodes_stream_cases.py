"""The part of test_nodes.py in which a member connects to a kubelet or a pod: logs, exec and the proxies.

kubectl 1.34 speaks WebSocket and falls back to SPDY, Debian's 1.20 speaks SPDY, and Debian's Python client WebSocket."""

import functools
import json
import os
import pty
import re
import subprocess
import sys
import termios
from pathlib import Path

from cluster import ClusterError
from nodes import requirements
from tests.lib.deadline import DEADLINE
from tests.lib.processes import KUBECTL
from tests.upstream.nodes.real_nodes import conda, page

PYTHON_CLIENT = f"""
from kubernetes import client, config, stream
config.load_kube_config()
api = client.CoreV1Api()
print(api.read_namespaced_pod_log("files", "default").splitlines()[0])
session = stream.stream(api.connect_get_namespaced_pod_exec, "files", "default", stdin=True, stdout=True, stderr=True,
                        command=["sh", "-c", "read word; echo got $word; exit 5"], _preload_content=False)
session.write_stdin("this\\n")
session.run_forever(timeout={DEADLINE})
print(session.read_stdout().strip(), session.returncode)
tunnel = stream.portforward(api.connect_get_namespaced_pod_portforward, "files", "default", ports="8080").socket(8080)
tunnel.sendall(b"GET /secret/password HTTP/1.0\\r\\n\\r\\n")
print(b"".join(iter(lambda: tunnel.recv(4096), b"")).split(b"\\r\\n\\r\\n")[1].decode())
"""


@functools.cache
def python_client():
    return requirements.fetch("fetch-debian", "python-client", "python3-kubernetes") + "/usr/lib/python3/dist-packages"


def new_kubectl():
    return f"{conda('kubernetes-client')}/kubectl"


def with_each_kubectl(test):
    @functools.wraps(test)
    def run(self):
        self.ready_pod("files")
        for version, program in (("1.34", new_kubectl()), ("1.20", KUBECTL)):
            with self.subTest(kubectl=version):
                test(self, program)
    return run


class StreamCases:
    def call(self, *command, stdin=b"", status=0, **environment):
        done = subprocess.run(command, input=stdin, env={**self.cluster.environment(), **environment}, capture_output=True,
                              timeout=DEADLINE)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def start(self, *command):
        """The process, and a function that returns its output so far."""
        log = Path(self.folder, f"stream-{os.urandom(4).hex()}.log")
        with log.open("wb") as file:
            process = self.enterContext(subprocess.Popen(command, env=self.cluster.environment(), stdin=subprocess.PIPE,
                                                         stdout=file, stderr=file, bufsize=0))
        self.addCleanup(process.kill)
        return process, log.read_text

    def expect(self, process, output, pattern, repeat=b""):
        """Waits for `pattern` in the output, and meanwhile sends `repeat` to the process again and again."""
        def found():
            exited = process.poll() is not None
            match = re.search(pattern, output())
            self.assertFalse(exited and not match, f"{process.args} exited without {pattern!r}:\n{output()}")
            if match:
                return match
            process.stdin.write(repeat)
            raise ClusterError(f"its output is {output()!r}")
        return self.eventually(f"{pattern!r} from {process.args}", found)

    @with_each_kubectl
    def test_3_logs(self, kubectl):
        self.assertTrue(self.call(kubectl, "logs", "files").stdout.startswith(b"line 1\n"))
        self.assertEqual(self.call(kubectl, "logs", "--previous", "crashes-once").stdout, b"crashing\n")
        self.assertIn(b"not valid for pod", self.call(kubectl, "logs", "files", "-c", "missing", status=1).stderr)
        follower = self.start(kubectl, "logs", "files", "--follow", "--tail=1")
        last = int(self.expect(*follower, r"line (\d+)\n")[1])
        self.expect(*follower, rf"line {last}\nline {last + 1}\nline {last + 2}\n")

    @with_each_kubectl
    def test_3_exec(self, kubectl):
        data = os.urandom(3 << 20)
        script = "cat >/tmp/data; wc -c </tmp/data; echo oops >&2; exit 7"
        done = self.call(kubectl, "exec", "-i", "files", "--", "sh", "-c", script, stdin=data, status=7)
        self.assertEqual(done.stdout, b"%d\n" % len(data))
        self.assertIn(b"oops", done.stderr.splitlines())
        self.assertTrue(self.call(kubectl, "exec", "files", "--", "cat", "/tmp/data").stdout == data)

    @with_each_kubectl
    def test_3_exec_with_a_terminal(self, kubectl):
        controller, terminal = pty.openpty()
        self.addCleanup(os.close, controller)
        self.addCleanup(os.close, terminal)
        termios.tcsetwinsize(terminal, (31, 97))
        done = subprocess.run([kubectl, "exec", "-it", "files", "--", "sh", "-c",
                               'until [ "$(stty size)" = "31 97" ]; do sleep 0.1; done; exit 9'],
                              env=self.cluster.environment(), stdin=terminal, stdout=terminal, stderr=subprocess.PIPE,
                              timeout=DEADLINE)
        self.assertEqual(done.returncode, 9, done.stderr)

    @with_each_kubectl
    def test_3_attach(self, kubectl):
        self.ready_pod("echo")
        process, output = self.start(kubectl, "attach", "-i", "echo")
        # Output from before the attachment is not replayed.
        self.expect(process, output, "got ping", repeat=b"ping\n")

    @with_each_kubectl
    def test_3_cp(self, kubectl):
        name = f"copy-{os.urandom(4).hex()}"
        there, back = Path(self.folder, name), Path(self.folder, f"{name}.back")
        there.write_bytes(os.urandom(1 << 20))
        self.call(kubectl, "cp", there, f"files:/tmp/{name}")
        self.call(kubectl, "cp", f"files:/tmp/{name}", back)
        self.assertTrue(back.read_bytes() == there.read_bytes())

    @with_each_kubectl
    def test_3_port_forward(self, kubectl):
        port = int(self.expect(*self.start(kubectl, "port-forward", "files", ":8080"), r"127\.0\.0\.1:(\d+) ->")[1])
        self.assertEqual(page("127.0.0.1", "/secret/password", port), "sesame")

    @with_each_kubectl
    def test_3_proxies(self, kubectl):
        def raw(path):
            return self.call(kubectl, "get", "--raw", f"/api/v1/{path}").stdout
        self.assertEqual(raw("namespaces/default/pods/files:8080/proxy/secret/password"), b"sesame")
        self.assertIn(b"hello from my-app-", raw("namespaces/default/services/my-app:http/proxy/"))
        pods = json.loads(raw("nodes/node2/proxy/pods"))["items"]
        self.assertEqual({pod["spec"]["nodeName"] for pod in pods}, {"node2"})

    def test_3_debug(self):
        # Not with kubectl 1.20, whose API for ephemeral containers was removed in Kubernetes 1.22.
        self.ready_pod("files")
        process, output = self.start(new_kubectl(), "debug", "files", "-i", "--image=localhost/busybox:1", "--target=main",
                                     "--profile=general", "--", "sh")
        self.expect(process, output, "httpd -p 8080", repeat=b"ps\n")

    def test_3_python_client(self):
        self.ready_pod("files")
        done = self.call(sys.executable, "-B", "-c", PYTHON_CLIENT, PYTHONPATH=python_client())
        self.assertEqual(done.stdout, b"line 1\ngot this 5\nsesame\n")
