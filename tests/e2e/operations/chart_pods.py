"""Runs the pods of the Helm chart as processes, each on a machine of its own, as a kubelet and the StatefulSet controller would.

A Pintle member is the Kubernetes API, so the pods have only the permissions that the chart gives them."""

import base64
import json
import os
import shutil
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.lib import http1, machines, timers
from tests.lib.deadline import wait_for
from tests.lib.processes import BINARY, ROOT, Process, pintle, run
from tests.upstream.nodes.real_nodes import conda

CLONE_NEWNS = 0x20000
MAX_PODS = 5
RESTART_PAUSE = 0.5


def enter(directory):
    """Into namespaces in which the pods' host names resolve."""
    machines.enter()
    assert machines.LIBC.unshare(CLONE_NEWNS) == 0
    hosts = Path(directory, "hosts")
    hosts.write_text("127.0.0.1 localhost\n" + "".join(
        f"{machines.NETWORK}{i + 1} store-{i}.store-members.default.svc\n" for i in range(MAX_PODS)))
    run("mount", "--make-rprivate", "/")
    run("mount", "--bind", hosts, "/etc/hosts")


class Pod:
    def __init__(self, release, name, spec, machine):
        self.release, self.name, self.spec, self.machine = release, name, spec, machine
        self.container = spec["containers"][0]
        self.paths = {"/var/lib/etcd": f"{release.folder}/{name}", "/etc/pintle": f"{release.folder}/{name}-secret"}
        for path in self.paths.values():
            os.makedirs(path, exist_ok=True)
        self.mount_secrets()
        self.log_file = Path(release.folder, name + ".log")
        self.ended = threading.Event()
        self.lock = threading.Lock()
        self.child = None
        self.kubelet = threading.Thread(target=self.keep_running)

    def mount_secrets(self):
        volume = next((each for each in self.spec.get("volumes", []) if each["name"] == "keyrings"), {})
        sources = [each["secret"] for each in volume.get("projected", {}).get("sources", [])]
        for source in sources + ([{"name": volume["secret"]["secretName"]}] if "secret" in volume else []):
            data = self.release.secret(source["name"])
            for item in source.get("items", [{"key": key, "path": key} for key in data]):
                Path(self.paths["/etc/pintle"], item["path"]).write_bytes(data[item["key"]])

    def expand(self, text):
        text = text.replace("$(POD_NAME)", self.name)
        for inside, outside in self.paths.items():
            text = text.replace(inside, outside)
        return text

    def value_of(self, variable):
        if secret := variable.get("valueFrom", {}).get("secretKeyRef"):
            return self.release.secret(secret["name"])[secret["key"]].decode()
        return self.expand(variable.get("value", self.name))

    def popen(self, command):
        variables = {each["name"]: self.value_of(each) for each in self.container.get("env", [])}
        variables |= {"PATH": os.environ["PATH"], "KUBECONFIG": self.release.kubeconfig(self.spec["serviceAccountName"])}
        variables |= timers.environment()
        with self.log_file.open("ab") as log:
            return subprocess.Popen(self.machine.inside(BINARY, *map(self.expand, command[1:])), env=variables,
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def keep_running(self):
        while True:
            with self.lock:
                if self.ended.is_set():
                    return
                self.child = self.popen(self.container["command"])
            self.child.wait()
            self.ended.wait(RESTART_PAUSE)

    def delete(self, gracefully=True):
        with self.lock:
            self.ended.set()
        if gracefully:
            hook = self.popen(self.container["lifecycle"]["preStop"]["exec"]["command"])
            wait_for("the preStop hook", lambda: hook.poll() is not None or self.child.poll() is not None)
            hook.kill()
            hook.wait()
            self.child.terminate()
        elif self.child:
            self.child.kill()
        self.kubelet.join()

    def is_ready(self, path="readyz"):
        return http1.get(f"http://{self.machine.address}:2381/{path}").status == 200

    def log(self):
        return self.log_file.read_text(errors="replace") if self.log_file.exists() else ""


class Release:
    """The release "store"."""

    def __init__(self, folder, add_cleanup):
        self.folder = folder
        self.machines = [machines.Machine(i + 1) for i in range(MAX_PODS)]
        for machine in self.machines:
            add_cleanup(machine.end)
        pintle("certs", f"api={machines.NETWORK}254", cwd=folder)
        api = Process("api", folder, [BINARY, f"--keyring={folder}/api.keyring", f"--data-dir={folder}/api",
                                      "--api-listen-url=https://0.0.0.0:6443"])
        add_cleanup(api.stop)
        api.start()
        self.admin = self.kubeconfig(None)
        wait_for("the API", lambda: self.kubectl("get", "namespace", "default", check=False).returncode == 0)
        self.pods = {}
        self.set = None
        add_cleanup(lambda: self.kill(*self.pods))

    def kubeconfig(self, account):
        path = Path(self.folder, f"{account}.kubeconfig")
        if not path.exists():
            user = [f"--user=system:serviceaccount:default:{account}"] if account else []
            path.write_text(pintle("kubeconfig", f"--keyring={self.folder}/api.keyring", *user).stdout)
        return str(path)

    def kubectl(self, *arguments, **options):
        return run(f"{conda('kubernetes-client')}/kubectl", f"--kubeconfig={self.admin}", f"--cache-dir={self.folder}/cache",
                   *arguments, **options)

    def get(self, *names):
        return json.loads(self.kubectl("get", *names, "--output=json").stdout)

    def secret(self, name):
        return {key: base64.b64decode(value) for key, value in self.get("secret", name)["data"].items()}

    def apply(self, **values):
        """Changes no pod."""
        text = run(f"{conda('kubernetes-helm')}/helm", "template", "store", f"{ROOT}/deploy/chart", "--values=-",
                   stdin=json.dumps(values)).stdout
        self.kubectl("apply", "--filename=-", stdin=text)
        self.set = self.get("statefulset", "store")["spec"]
        self.kubeconfig(self.set["template"]["spec"]["serviceAccountName"])

    def run_once(self, spec):
        """The exit status and the output of a Job's pod."""
        pod = Pod(self, "job", spec, self.machines[0])
        pod.log_file.unlink(missing_ok=True)
        return pod.popen(pod.container["command"]).wait(), pod.log()

    def run_keyring_job(self):
        return self.run_once(self.get("jobs")["items"][0]["spec"]["template"]["spec"])

    def start(self, *ordinals):
        for i in ordinals:
            self.pods[i] = Pod(self, f"store-{i}", self.set["template"]["spec"], self.machines[i])
            self.pods[i].kubelet.start()

    def kill(self, *ordinals):
        for i in ordinals:
            self.pods.pop(i).delete(gracefully=False)

    def lose_volumes(self, *ordinals):
        self.kill(*ordinals)
        for i in ordinals:
            shutil.rmtree(f"{self.folder}/store-{i}")

    def wait_ready(self, *ordinals):
        for i in ordinals:
            wait_for(f"store-{i} to be ready", self.pods[i].is_ready)

    def wait_for_log(self, i, text):
        wait_for(f"store-{i} to log {text!r}", lambda: text in self.pods[i].log())

    def roll_out(self, **values):
        """As podManagementPolicy Parallel does: the surplus pods stop together with the first that is replaced."""
        self.apply(**values)
        wanted = range(self.set["replicas"])
        self.start(*(i for i in wanted if i not in self.pods))
        with ThreadPoolExecutor() as pool:
            surplus = [pool.submit(self.pods.pop(i).delete) for i in list(self.pods) if i not in wanted]
            for i in reversed(wanted):
                if self.pods[i].spec != self.set["template"]["spec"]:
                    self.pods[i].delete()
                    self.start(i)
                self.wait_ready(i)
            for each in surplus:
                each.result()
        for i in wanted:  # one that is about to restore is ready, but has no other check
            wait_for(f"store-{i} to serve", lambda i=i: self.pods[i].is_ready("readyz/serializable_read"))
        self.wait_ready(*wanted)
