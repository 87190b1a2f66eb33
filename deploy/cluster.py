"""A cluster of Pintle processes on this machine: used by deploy/up, deploy/down and the end-to-end tests.

Everything of one cluster lives in one folder: members' data and logs, pid files, layout.json (ports), kubeconfig, env.
Only processes whose pid file is there, and whose command line still names that folder, are ever signalled.
"""

import fcntl
import json
import os
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
KUBECTL = os.path.join(ROOT, "build", "tools", "kubernetes-client", "usr", "bin", "kubectl")
if not os.path.exists(KUBECTL):
    KUBECTL = shutil.which("kubectl") or KUBECTL
FOLDER = os.environ.get("PINTLE_CLUSTER", os.path.join(ROOT, "build", "cluster"))  # of deploy/up
BUILT = os.path.join(ROOT, "build", "release", "pintle")
INSTALLED = os.path.join(FOLDER, "bin", "pintle")  # the link of deploy/up --binary
BINARY = os.environ.get("PINTLE_BINARY") or (INSTALLED if os.path.exists(INSTALLED) and not os.path.exists(BUILT) else BUILT)


# As whom etcdctl and the controllers come.
ETCD_CLIENT = "etcdctl"
CONTROLLER_MANAGER = "system:kube-controller-manager"


class ClusterError(Exception):
    """Something that the user can do something about; the text says what."""


class NotOnThisSystem(ClusterError):
    """A program that only Debian provides."""


class End:
    """Of this process, which signals ask for. It waits while a child is started that nobody could stop yet."""
    asked = False
    waits = False


def clean_up_on_signals() -> None:
    """Who is told to end leaves by its `finally` clauses, where the servers are stopped, and nothing keeps it from that."""
    numbers = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

    def end(*_):
        for number in numbers:
            signal.signal(number, signal.SIG_IGN)
        End.asked = True
        if not End.waits:
            sys.exit(1)
    for number in numbers:
        signal.signal(number, end)


def start_child(arguments, **options):
    """Popen, without a moment in which the child runs and a signal ends us before anybody knows of it. Who calls this
    looks at End.asked once the child is where it will be stopped."""
    End.waits = True
    try:
        return subprocess.Popen(arguments, **options)
    finally:
        End.waits = False


def run_to_end(arguments):
    """The exit status of a program that ends by itself, or with us."""
    child = start_child(arguments)
    try:
        if End.asked:
            sys.exit(1)
        return child.wait()
    finally:
        if child.poll() is None:
            child.kill()
            child.wait()


def free_ports(count):
    """Ports that nobody listens on now, below the range from which the kernel takes outgoing ones. A file that all
    callers share says where to look next, so that two who start members at the same time get different ones."""
    sockets, ports = [], []
    with open(os.path.join(tempfile.gettempdir(), f"pintle-ports.{os.getuid()}"), "a+", encoding="ascii") as last:
        fcntl.flock(last, fcntl.LOCK_EX)
        last.seek(0)
        candidate = int(last.read() or 0)
        try:
            while len(ports) < count:
                candidate = candidate + 1 if 20000 <= candidate < 32000 else 20000
                s = socket.socket()
                try:
                    s.bind(("127.0.0.1", candidate))
                except OSError:
                    s.close()
                    continue
                sockets.append(s)
                ports.append(candidate)
        finally:
            for s in sockets:
                s.close()
        last.truncate(0)
        last.write(str(candidate))
    return ports


def fetch_etcd(series):
    """The folder with the programs of a real etcd, "3.4" or "3.5": fetched at the first time (deploy/fetch-etcd)."""
    done = subprocess.run([os.path.join(ROOT, "deploy", "fetch-etcd"), series], capture_output=True, text=True,
                          check=False)
    if done.returncode != 0:
        error = NotOnThisSystem if done.returncode == 77 else ClusterError
        raise error(f"deploy/fetch-etcd {series}: {done.stderr.strip()}")
    return done.stdout.strip()


def wait_for(what, check, seconds=30.0, progress=None):
    """Polls check() until it is truthy; ClusterError naming `what` after `seconds`."""
    start = time.monotonic()
    while True:
        asked = time.monotonic()
        value = check()
        if value:
            return value
        waited = time.monotonic() - start
        if waited > seconds:
            raise ClusterError(f"timed out after {seconds:.0f} s waiting for {what}")
        if progress:
            progress(what, waited)
        # A check that starts kubectl would otherwise take a core from what it waits for.
        check_seconds = start + waited - asked
        time.sleep(max(0.05, min(2 * check_seconds, waited / 4, 0.5)))


def http_get(url, timeout=3.0, tls=None):
    """(status, body text); (0, reason) without a response. `tls`: an ssl.SSLContext."""
    # Unlike Go's clients, urllib would send requests for loopback to HTTPS_PROXY.
    handlers = [urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls)]
    try:
        with urllib.request.build_opener(*handlers).open(url, timeout=timeout) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except (OSError, ValueError) as error:
        return 0, str(error)


class Process:
    """One child that may outlive us: found again by its pid file."""

    def __init__(self, name, folder, arguments, identifying=None):
        """`identifying`: how many arguments after the program's name tell it from other processes; None for all."""
        self.name = name
        self.folder = folder
        self.arguments = arguments
        self.identifying = identifying
        self.pid_file = os.path.join(folder, f"{name}.pid")
        self.log_file = os.path.join(folder, f"{name}.log")
        self.child = None

    def pid(self):
        """Our process, if it runs; None otherwise."""
        if self.child is not None:  # ours: no need to look it up (right after the start it is not yet to be seen)
            return self.child.pid if self.child.poll() is None else None
        try:
            with open(self.pid_file, encoding="ascii") as f:
                pid = int(f.read())
            with open(f"/proc/{pid}/cmdline", "rb") as f:
                command = f.read().decode(errors="replace").split("\0")
        except (OSError, ValueError):
            return None
        return pid if command[1:-1][:self.identifying] == self.arguments[1:][:self.identifying] else None

    def start(self, environment=None):
        os.makedirs(self.folder, exist_ok=True)
        with open(self.log_file, "ab") as log:
            self.child = start_child(self.arguments, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                     start_new_session=True, env=environment)
        if End.asked:
            sys.exit(1)
        with open(self.pid_file, "w", encoding="ascii") as f:
            f.write(str(self.child.pid))

    def send(self, number):
        pid = self.pid()
        if pid is not None:
            os.kill(pid, number)
        return pid

    def stop(self, number=signal.SIGTERM, seconds=10.0):
        """Ends the process; SIGKILL when it does not go in time. True when it ran."""
        pid = self.send(number)
        if pid is None:
            return False
        deadline = time.monotonic() + seconds
        while self.pid() is not None:
            if time.monotonic() > deadline:
                os.kill(pid, signal.SIGKILL)
                deadline += 5
            if self.child is not None:
                self.child.poll()
            time.sleep(0.02)
        if os.path.exists(self.pid_file):
            os.remove(self.pid_file)
        return True

    def log_tail(self, lines=5):
        try:
            with open(self.log_file, encoding="utf-8", errors="replace") as f:
                return "".join(f.readlines()[-lines:])
        except OSError:
            return ""


class Cluster:
    """`secure`: TLS everywhere, and users with rights of their own (pintle certs); else plain HTTP for everybody on this
    machine."""

    process_type = Process

    def __init__(self, folder, members=3, client_ports=None, peer_ports=None, api_ports=None, extra=(), secure=False):
        self.folder = os.path.abspath(folder)
        layout_file = os.path.join(self.folder, "layout.json")
        if os.path.exists(layout_file):
            with open(layout_file, encoding="utf-8") as f:
                self.layout = json.load(f)
            if members is not None and members != len(self.layout["client"]):
                raise ClusterError(f"{self.folder} holds a cluster of {len(self.layout['client'])}: "
                                   "delete it first with deploy/down --wipe")
        else:
            members = members or 3
            free = free_ports(3 * members)
            self.layout = {"client": client_ports or free[:members],
                           "peer": peer_ports or free[members:2 * members],
                           "api": api_ports or free[2 * members:]}
            for kind, ports in self.layout.items():
                if len(ports) != members:
                    raise ClusterError(f"{members} members need {members} {kind} ports, not {len(ports)}")
            self.layout["secure"] = secure
            os.makedirs(self.folder, exist_ok=True)
            with open(layout_file, "w", encoding="utf-8") as f:
                json.dump(self.layout, f)
        self.size = len(self.layout["client"])
        self.secure = self.layout.get("secure", False)
        self.scheme = "https" if self.secure else "http"
        if self.secure:
            self.make_certificates()
        self.members = [self.process_type(f"m{i + 1}", self.folder, self.member_arguments(i) + list(extra))
                        for i in range(self.size)]
        self.controllers = self.process_type("controllers", self.folder, self.controllers_arguments())

    def controllers_arguments(self):
        return [
            BINARY, "controllers", "--server=" + ",".join(self.api_urls()), "--simulated-nodes=2",
            *self.shown_by(CONTROLLER_MANAGER, "--certificate-authority", "--client-certificate", "--client-key")]

    def remember(self, **choices):
        """Adds to layout.json, for the next deploy/up."""
        self.layout.update(choices)
        path = os.path.join(self.folder, "layout.json")
        with open(path + ".new", "w", encoding="utf-8") as f:
            json.dump(self.layout, f)
        os.replace(path + ".new", path)

    def keyring(self, i):
        return os.path.join(self.folder, "certs", f"m{i + 1}.keyring")

    def make_certificates(self):
        """The keyrings, and what etcdctl and the controllers show. Once."""
        def certs(*arguments):
            done = subprocess.run([BINARY, "certs", f"--out={self.folder}/certs", *arguments], capture_output=True,
                                  text=True, check=False)
            if done.returncode != 0:
                raise ClusterError(done.stderr.strip())
        if not os.path.exists(self.keyring(0)):
            certs(*(f"m{i + 1}=127.0.0.1" for i in range(self.size)))
        for kind, name in (("etcd-client", ETCD_CLIENT), ("user", CONTROLLER_MANAGER)):
            if not os.path.exists(f"{self.folder}/certs/{name}-ca.crt"):
                certs(f"--keyring={self.keyring(0)}", f"--{kind}={name}")

    def shown_by(self, name, authority, certificate, key):
        """Flags, or variables, with the files of `name`; none without TLS."""
        stem = f"{self.folder}/certs/{name}"
        return [f"{authority}={stem}-ca.crt", f"{certificate}={stem}.crt", f"{key}={stem}.key"] if self.secure else []

    def tls(self):
        """For etcd's ports."""
        if not self.secure:
            return None
        stem = f"{self.folder}/certs/{ETCD_CLIENT}"
        context = ssl.create_default_context(cafile=f"{stem}-ca.crt")
        context.load_cert_chain(f"{stem}.crt", f"{stem}.key")
        return context

    def client_url(self, i):
        return f"{self.scheme}://127.0.0.1:{self.layout['client'][i]}"

    def client_urls(self):
        return [self.client_url(i) for i in range(self.size)]

    def peer_url(self, i):
        return f"{self.scheme}://127.0.0.1:{self.layout['peer'][i]}"

    def api_url(self, i):
        return f"{self.scheme}://127.0.0.1:{self.layout['api'][i]}"

    def api_urls(self):
        return [self.api_url(i) for i in range(self.size)]

    def data_dir(self, i):
        return os.path.join(self.folder, f"m{i + 1}.etcd")

    def member_arguments(self, i):
        initial = ",".join(f"m{j + 1}={self.peer_url(j)}" for j in range(self.size))
        return [BINARY, f"--name=m{i + 1}", f"--data-dir={self.data_dir(i)}",
                f"--listen-client-urls={self.client_url(i)}", f"--advertise-client-urls={self.client_url(i)}",
                f"--listen-peer-urls={self.peer_url(i)}", f"--initial-advertise-peer-urls={self.peer_url(i)}",
                f"--initial-cluster={initial}", "--initial-cluster-token=pintle-local",
                f"--api-listen-url={self.api_url(i)}", *([f"--keyring={self.keyring(i)}"] if self.secure else []),
                *([f"--archive={self.archive()}"] if self.layout.get("archive") else [])]

    def archive(self):
        return os.path.join(self.folder, "archive")

    def start_member(self, i):
        if self.members[i].pid() is None:
            self.members[i].start()

    def wait_healthy(self, i, seconds=30.0, progress=None):
        def healthy():
            if self.members[i].pid() is None:
                raise ClusterError(f"{self.members[i].name} exited during startup; the end of its log:\n"
                                   + self.members[i].log_tail())
            return http_get(self.client_url(i) + "/health", tls=self.tls())[0] == 200
        wait_for(f"{self.members[i].name} to be healthy", healthy, seconds, progress)

    def start(self, progress=None):
        for i in range(self.size):
            self.start_member(i)
        for i in range(self.size):
            self.wait_healthy(i, progress=progress)

    def stop(self):
        stopped = [p.name for p in [self.controllers, *self.members] if p.stop()]
        return stopped

    def kubeconfig(self):
        path = os.path.join(self.folder, "kubeconfig")
        if self.secure:
            if not os.path.exists(path):
                text = subprocess.run([BINARY, "kubeconfig", f"--keyring={self.keyring(0)}",
                                       *(f"--server={url}" for url in self.api_urls())],
                                      check=True, capture_output=True, text=True).stdout
                with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as f:
                    f.write(text)
            return path
        names = [m.name for m in self.members]
        config = {
            "apiVersion": "v1", "kind": "Config", "current-context": names[0], "users": [],
            # Clients for JavaScript refuse a server without TLS unless they are told not to check it.
            "clusters": [{"name": n, "cluster": {"server": self.api_url(i), "insecure-skip-tls-verify": True}}
                         for i, n in enumerate(names)],
            "contexts": [{"name": n, "context": {"cluster": n, "user": ""}} for n in names],
        }
        # Replaced in one step: another thread's kubectl may be reading it.
        unfinished = f"{path}.{os.getpid()}.{threading.get_ident()}"
        with open(unfinished, "w", encoding="utf-8") as f:
            json.dump(config, f, indent=1)  # JSON is YAML
        os.replace(unfinished, path)
        return path

    def environment_file(self):
        path = os.path.join(self.folder, "env")
        with open(path, "w", encoding="utf-8") as f:
            f.write(f"export KUBECONFIG={shlex.quote(self.kubeconfig())}\n"
                    f"export ETCDCTL_ENDPOINTS={','.join(self.client_urls())}\n"
                    "export ETCDCTL_API=3\n")
            for variable in self.etcdctl_variables():
                f.write(f"export {shlex.quote(variable)}\n")
            f.write(f"export PINTLE_ARCHIVE={shlex.quote(self.archive())}\n" if self.layout.get("archive") else "")
            f.write(f"export PATH={shlex.quote(os.path.dirname(BINARY))}:$PATH\n")
            for client in filter(None, (KUBECTL, shutil.which("etcdctl"))):
                directory, name = os.path.split(client)
                f.write(f"command -v {name} >/dev/null || export PATH=$PATH:{shlex.quote(directory)}\n")
        return path

    def etcdctl_variables(self):
        return self.shown_by(ETCD_CLIENT, "ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY")

    def environment(self):
        return {**os.environ, **dict(variable.split("=", 1) for variable in self.etcdctl_variables()),
                "KUBECONFIG": self.kubeconfig(), "ETCDCTL_API": "3",
                "ETCDCTL_ENDPOINTS": ",".join(self.client_urls()), "HOME": self.folder}

    def kubectl(self, *arguments, check=True, member=None, stdin=None, timeout=60):
        """Runs kubectl; the CompletedProcess. `member`: talk to that one (index)."""
        context = [] if member is None else [f"--context={self.members[member].name}"]
        done = subprocess.run([KUBECTL, *context, *arguments], env=self.environment(), input=stdin,
                              capture_output=True, text=True, timeout=timeout, check=False)
        if check and done.returncode != 0:
            raise ClusterError(f"kubectl {' '.join(arguments)}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def etcdctl(self, *arguments, check=True, endpoints=None, stdin=None, timeout=60):
        """Runs etcdctl; the CompletedProcess."""
        env = self.environment()
        if endpoints:
            env["ETCDCTL_ENDPOINTS"] = endpoints
        done = subprocess.run(["etcdctl", *arguments], env=env, input=stdin, capture_output=True, text=True,
                              timeout=timeout, check=False)
        if check and done.returncode != 0:
            raise ClusterError(f"etcdctl {' '.join(arguments)}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def pods(self, selector="app=my-app", namespace="default"):
        done = self.kubectl("get", "pods", "-n", namespace, "-l", selector, "-o", "json", check=False)
        return json.loads(done.stdout)["items"] if done.returncode == 0 else []

    def running_pods(self, selector="app=my-app", namespace="default"):
        return [p for p in self.pods(selector, namespace)
                if p["status"].get("phase") == "Running" and "deletionTimestamp" not in p["metadata"]]
