#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../python" "$0" "$@"'
"""What docs/install.md and etcd-tls.md promise, on a bare Debian with systemd as its first process: their commands are run.

PINTLE_BUILD names the build that is packaged (default: build/release). Needs root and a package source; ends 77 without.
The methods are steps, and run in the order of their names.
"""

import glob
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest

from cluster import ClusterError
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.pki import Authority
from tests.lib.processes import ROOT, temporary_directory
from tests.release.package import guide
from tests.release.package.machine import Machine, base, host_release

HERE = os.path.dirname(os.path.abspath(__file__))
BUILD = os.environ.get("PINTLE_BUILD", os.path.join(ROOT, "build", "release"))
SKIPPED = 77  # ctest's SKIP_RETURN_CODE
ZSH = r"""
zmodload zsh/zpty
zpty z zsh -f -i
zpty -w z "autoload -U compinit; compinit -u; PS1='> '; print rea''dy"
zpty -r z out '*ready*'
zpty -n -w z $'pintle snapshot sta\t'
zpty -r z out '*status*' && print $out
"""


class PackageTest(unittest.TestCase):
    machine: Machine
    package: str
    release: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.machine = Machine(host_release())
        cls.addClassCleanup(cls.machine.stop)
        folder = temporary_directory(cls.addClassCleanup)
        os.environ["DPKG_DEB_COMPRESSOR_LEVEL"] = "0"  # xz's default level takes longer than the rest of the packaging
        for file in guide.build_package(BUILD, folder, "--image"):
            shutil.copy(file, cls.machine.root + "/root")
        cls.package, = glob.glob(cls.machine.root + "/root/pintle_*.deb")
        cls.release = os.path.basename(cls.package).split("_")[1]
        cls.machine.run("apt-get update", network=True)

    def follow(self, heading: str, page: str = "install.md") -> str:
        """Runs a chapter's commands; what they print."""
        return "".join(self.machine.shell(block) for block in guide.blocks(page, heading))

    def show(self, setting: str) -> str:
        return self.machine.run(f"systemctl show --value --property {setting} pintle").strip()

    def version(self) -> str:
        return self.machine.run("dpkg-query --show --showformat '${Version}' pintle")

    def get(self, key: str, *flags: str) -> str:
        return self.machine.run(f"etcdctl {' '.join(flags)} get --print-value-only {key}").strip()

    def test_01_install(self) -> None:
        said = self.follow("Install the package")
        self.assertIn("greeting\nhello\n", said)
        self.assertEqual([self.show(name) for name in ("ActiveState", "User", "Type", "LimitNOFILE")],
                         ["active", "pintle", "notify", "65536"])
        status = self.machine.run(f"cat /proc/{self.show('MainPID')}/status")
        self.assertIn("Seccomp:\t2", status)
        self.assertIn("CapBnd:\t0000000000000000", status)
        self.assertEqual(self.machine.run("stat -c '%U %a' /var/lib/pintle").strip(), "pintle 700")
        self.assertIn("\nauto-compaction-retention: 1h\n", self.machine.run("cat /etc/pintle/pintle.yaml"))
        self.machine.run("pintle-bench --help")
        self.assertNotIn("enabled ", self.machine.run("systemctl list-unit-files 'pintle-*'"))

    def test_01_version_is_the_release_and_later_than_etcds_numbers(self) -> None:
        self.assertIn(f"Pintle Version: pintle-{self.release}+", self.machine.run("pintle --version"))
        self.assertEqual(self.version(), "1:" + self.release)
        self.machine.run(f"dpkg --compare-versions {self.version()} gt 3.7.1+git20991231000000.fffffff")

    def test_01_what_the_documentation_names_is_installed(self) -> None:
        pages = [page for directory in ("doc/pintle", "pintle")
                 for page in glob.glob(f"{self.machine.root}/usr/share/{directory}/**/*.md", recursive=True)]
        self.assertLessEqual({*os.listdir(ROOT + "/docs"), "SECURITY.md"},
                             set(os.listdir(self.machine.root + "/usr/share/doc/pintle")))
        named = []
        for page in pages:
            with open(page, encoding="utf-8") as file:
                text = file.read()
            links = re.findall(r'(?:\]\(|src="|href=")([^)"#:\s]+)[)"#]', text)
            named += [os.path.join(os.path.dirname(page), link) for link in links]
            named += [self.machine.root + path for path in re.findall(r"/usr/share/(?:doc/)?pintle[\w/.*-]*\w", text)]
        self.assertGreater(len(named), 100)
        self.assertEqual([path for path in named if not glob.glob(path)], [])

    def test_02_backups_are_rotated_only_after_a_success(self) -> None:
        def files() -> list[str]:
            return sorted(os.listdir(self.machine.root + "/var/backups/pintle"))
        old = [f"pintle-200{year}0101T000000Z.db" for year in (1, 2, 3)]
        self.machine.run("systemctl start pintle-backup; cd /var/backups/pintle; pintle snapshot status pintle-*.db\n"
                         f"mv pintle-*.db mine.db; for name in {' '.join(old)}; do cp -p mine.db $name; done")
        for wrong in ("PINTLE_BACKUP_KEEP=0", "PINTLE_BACKUP_KEEP=2\nETCDCTL_ENDPOINTS=http://127.0.0.1:1"):
            self.machine.write("/etc/pintle/backup.env", wrong + "\n")
            self.machine.run("! systemctl start pintle-backup")
            self.assertEqual(files(), ["mine.db", *old])
        self.machine.write("/etc/pintle/backup.env", "PINTLE_BACKUP_KEEP=2\nETCDCTL_ENDPOINTS=http://127.0.0.1:1,localhost:2379\n")
        self.machine.run("systemctl start pintle-backup; rm /etc/pintle/backup.env")
        *kept, new = files()
        self.assertEqual(kept, ["mine.db", old[-1]])
        self.machine.run(f"pintle snapshot status /var/backups/pintle/{new}")

    def test_02_comes_back_when_killed(self) -> None:
        killed = self.show("MainPID")
        self.machine.run("systemctl kill --signal KILL pintle")
        wait_for("the restart", lambda: self.show("MainPID") not in ("0", killed) and self.show("ActiveState") == "active")
        self.assertEqual(self.get("greeting"), "hello")

    def test_03_takes_variables_instead_of_the_file(self) -> None:
        self.machine.write("/etc/default/pintle", "ETCD_CONFIG_FILE=\nETCD_NAME=by-variable\nETCD_DATA_DIR=/var/lib/pintle\n"
                           "ETCD_INITIAL_CLUSTER=by-variable=http://localhost:2380\n")
        self.machine.run("systemctl restart pintle")
        wait_for("the new name", lambda: " by-variable," in self.machine.run("etcdctl member list"))
        self.assertEqual(self.get("greeting"), "hello")
        self.machine.run("rm /etc/default/pintle; systemctl restart pintle")
        wait_for("the old name", lambda: " default," in self.machine.run("etcdctl member list"))

    def test_04_manuals_and_completion(self) -> None:
        self.machine.run("apt-get install --no-install-recommends zsh fish man-db containerd runc", network=True)
        self.assertIn("--listen-client-urls", self.machine.run("MANWIDTH=200 man pintle"))
        self.assertIn("pintle snapshot restore", self.machine.run("man pintle-snapshot"))
        self.assertIn("status\t", self.machine.run("fish -c 'complete -C \"pintle snapshot sta\"'"))
        self.assertIn("pintle snapshot status", self.machine.run(f"timeout {DEADLINE} zsh -c {shlex.quote(ZSH)}"))

    def test_05_three_members_with_tls(self) -> None:
        """docs/etcd-tls.md on one machine. `run` instead of `shell`, so that etcdctl's variables do not reach later steps."""
        page = "etcd-tls.md"
        create, install, check = guide.blocks(page)
        first, = guide.blocks(page, "Configure the members", "yaml")
        self.machine.run("apt-get install --no-install-recommends openssl", network=True)
        self.machine.run(create + install)
        its_own, initial_cluster, shared = first.partition("initial-cluster:")
        units = []
        for name, address in {f"m{i}": f"10.0.0.{i}" for i in (1, 2, 3)}.items():
            own = its_own.replace("10.0.0.1", address).replace("name: m1", "name: " + name)
            self.machine.write(f"/etc/pintle/{name}.yaml",
                               own + initial_cluster + shared.replace("/var/lib/pintle", "/var/lib/pintle/" + name))
            units.append(f"systemd-run --no-block --unit {name} --property Type=notify --property User=pintle "
                         f"pintle --config-file /etc/pintle/{name}.yaml")
            self.machine.add_address(address)
        self.machine.run("\n".join(units))
        wait_for("three members", lambda: self.machine.run("systemctl is-active m1 m2 m3", check=False).split() == ["active"] * 3)
        self.assertEqual(self.machine.run(check).count(" is healthy"), 3)
        anonymous = "--endpoints https://10.0.0.3:2379 --cacert ca.crt"
        self.assertEqual(self.get("greeting", anonymous, "--cert client.crt --key client.key"), "hello")
        self.machine.run(f"! etcdctl {anonymous} get greeting")
        self.machine.run("systemctl stop m1 m2 m3; rm -r /var/lib/pintle/m? /etc/pintle/{m?.yaml,ca.crt,member.*}\n"
                         "rm {ca,member,client}.{crt,key}")

    def test_06_upgrade(self) -> None:
        version, before = self.version() + ".later", self.show("MainPID")
        guide.make_later_version(self.package)
        self.follow("Upgrade")
        self.assertEqual(self.version(), version)
        self.assertNotIn(self.show("MainPID"), ("0", before))
        self.assertEqual(self.get("greeting"), "hello")
        self.assertIn("\nauto-compaction-retention: 1h\n", self.machine.run("cat /etc/pintle/pintle.yaml"))

    def test_06_upgrade_does_not_restart_a_member_that_fails_the_check(self) -> None:
        before = self.show("MainPID")
        said = self.machine.run("cp /etc/pintle/pintle.yaml good.yaml; echo 'election-timeout: 1' >>/etc/pintle/pintle.yaml\n"
                                "! dpkg --force-confold --install pintle_*.deb 2>&1")
        self.assertRegex(said, "(?s)rejected: --election-timeout.*dpkg --configure pintle")
        self.assertEqual(self.show("MainPID"), before)
        self.machine.run("cat good.yaml >/etc/pintle/pintle.yaml; rm good.yaml; dpkg --configure pintle")
        self.assertNotIn(self.show("MainPID"), ("0", before))
        self.assertEqual(self.get("greeting"), "hello")

    def test_07_remove(self) -> None:
        remove, purge = guide.blocks("install.md", "Remove")[0].splitlines()
        self.machine.run(remove)
        self.assertEqual(self.machine.run("grep -slx pintle /proc/[0-9]*/comm", check=False), "")
        self.machine.run("test -d /var/lib/pintle/member -a -f /etc/pintle/pintle.yaml -a ! -e /usr/bin/pintle")
        self.machine.write("/etc/pintle/keyring", "secret")
        self.assertRegex(self.machine.run(purge), "(?s)/etc/pintle/keyring was not removed.*/var/backups/pintle were not removed")
        self.machine.run("rm /etc/pintle/keyring /var/backups/pintle/*.db; rmdir /etc/pintle; test ! -e /var/lib/pintle")
        self.assertEqual(self.machine.run("systemctl --failed --no-legend"), "")

    def test_08_takes_over_etcds_data(self) -> None:
        self.machine.run("apt install ./pintle_*.deb etcd-server", network=True)
        self.machine.run("etcdctl put greeting 'from etcd'")
        self.machine.shell(guide.blocks("from-etcd.md", "Migrate to the package's unit")[0])
        self.assertEqual(self.get("greeting"), "from etcd")
        self.machine.run("apt purge pintle etcd-server; rm -rf /var/lib/etcd")

    def test_08_then_migrates_a_running_etcd_and_goes_back(self) -> None:
        def active(unit: str) -> bool:
            return self.machine.run(f"systemctl is-active {unit}", check=False).strip() == "active"

        self.machine.run("apt install ./pintle_*.deb etcd-server", network=True)
        self.machine.run("etcdctl put greeting 'from etcd'")
        self.assertIn("this member runs Pintle", self.machine.shell(guide.blocks("from-etcd.md", "Migrate a running cluster")[0]))
        self.machine.run("etcdctl put greeting 'from Pintle'; systemctl stop pintle-etcd; systemctl start etcd pintle-etcd")
        self.assertEqual((active("etcd"), active("pintle-etcd"), self.get("greeting")), (False, True, "from Pintle"))
        self.assertEqual(self.machine.run("systemctl is-enabled pintle-etcd; systemctl --failed --no-legend"), "enabled\n")
        self.machine.shell(guide.blocks("from-etcd.md", "Rollback")[0])
        self.machine.run("systemctl start pintle-etcd")
        self.assertEqual((active("etcd"), active("pintle-etcd"), self.get("greeting")), (True, False, "from Pintle"))
        self.machine.run("apt purge pintle etcd-server; rm -rf /var/lib/etcd")

    def test_09_image_runs_kubeadms_manifest(self) -> None:
        """What kubelet would do of it: command, folders of the host, the host's network, and then the probes."""
        image, = re.findall(r"(?m)^localhost/\S+$", self.follow("Import the image", "from-etcd.md"))
        self.assertRegex(image, rf"^localhost/pintle/etcd:3\.\d+\.\d+-pintle\.{re.escape(self.release)}$")
        with open(os.path.join(ROOT, "deploy", "chart", "Chart.yaml"), encoding="utf-8") as file:
            self.assertIn(f"\nversion: {self.release}\nappVersion: {image.split(':')[1]} ", file.read())
        self.assertIn(image, guide.read("install.md"))
        with open(os.path.join(HERE, "etcd.yaml"), encoding="utf-8") as file:
            manifest = file.read()
        command = re.findall(r"^    - (etcd|--\S+)$", manifest, re.M)
        folders = re.findall(r"^    - mountPath: (\S+)$", manifest, re.M)
        self.make_certificates()
        mounts = " ".join(f"--mount type=bind,src={folder},dst={folder},options=rbind:rw" for folder in folders)
        self.machine.run(f"mkdir -p {' '.join(folders)}; systemd-run --unit kubelet ctr --namespace k8s.io run --net-host "
                         f"--seccomp --cpu-shares 0 {mounts} {image} etcd {' '.join(command)}")
        for path in re.findall(r"^        path: (\S+)$", manifest, re.M):
            wait_for(path, lambda path=path: " 200 " in self.machine.run(
                f"exec 3<>/dev/tcp/127.0.0.1/2381; printf 'GET {path} HTTP/1.0\\r\\n\\r\\n' >&3; head -1 <&3", check=False))
        pki = "/etc/kubernetes/pki/etcd"
        flags = f"--endpoints https://127.0.0.1:2379 --cacert {pki}/ca.crt --cert {pki}/server.crt --key {pki}/server.key"
        inside = "ctr --namespace k8s.io tasks exec --exec-id {0} etcd /usr/local/bin/{0}"
        # Talos runs this path; RKE2, like the command above, relies on the PATH.
        self.assertIn("Pintle Version: ", self.machine.run(inside.format("etcd") + " --version"))
        self.machine.run(f"{inside.format('etcdctl')} {flags} put from client")
        self.assertEqual(self.get("from", flags), "client")
        self.machine.run("test -d /var/lib/etcd/member; ctr --namespace k8s.io tasks kill --signal SIGTERM etcd")
        wait_for("the container's end", lambda: self.machine.run("systemctl is-active kubelet", check=False).strip() != "active")

    def test_10_installs_elsewhere(self) -> None:
        """The libraries are still there."""
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["cmake", "--install", BUILD, "--prefix", "/usr/local", "--strip"], check=True, capture_output=True,
                           env={**os.environ, "DESTDIR": folder})
            shutil.copytree(folder + "/usr/local", self.machine.root + "/usr/local", dirs_exist_ok=True)
        self.machine.run("userdel pintle")
        self.follow("Install from source")
        self.machine.run("etcdctl put greeting elsewhere")
        self.assertEqual(self.get("greeting"), "elsewhere")
        self.assertIn("/usr/local/bin/pintle", self.machine.run("cat /proc/$(systemctl show --value -p MainPID pintle)/cmdline"))

    def make_certificates(self) -> None:
        """Where kubeadm has them."""
        pki = self.machine.root + "/etc/kubernetes/pki/etcd"
        os.makedirs(pki)
        with tempfile.TemporaryDirectory() as folder:
            authority = Authority(folder, "etcd-ca")
            shutil.copy(authority.ca, pki + "/ca.crt")
            for name in ("server", "peer"):
                certificate, key = authority.sign(name, "cp1", "DNS:localhost,DNS:cp1,IP:127.0.0.1")
                shutil.copy(certificate, f"{pki}/{name}.crt")
                shutil.copy(key, f"{pki}/{name}.key")


def main() -> int:
    if os.getuid() != 0:
        print("SKIPPED: nothing was installed, that needs root")
        return SKIPPED
    try:
        base(host_release())
    except (ClusterError, OSError) as error:
        print(f"SKIPPED: nothing was installed: {error}")
        return SKIPPED
    unittest.main(verbosity=2, failfast=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
