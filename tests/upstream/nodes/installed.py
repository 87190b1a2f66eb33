"""Runs the documentation's commands with the files of the Debian package, which is unpacked outside the checkout."""

import functools
import os
from pathlib import Path

from nodes.commands import run
from tests.lib.processes import BINARY, ROOT
from tests.upstream.nodes.real_nodes import LONG_STEP_LIMIT, NodesTest, conda, tools
from tests.release.package import guide


@functools.cache
def package_and_image():
    os.environ["DPKG_DEB_COMPRESSOR_LEVEL"] = "0"
    return [Path(file) for file in guide.build_package(os.path.dirname(BINARY), f"{ROOT}/build/installed", "--image")]


class InstalledTest(NodesTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.root = Path(cls.folder, "package")
        run(["dpkg-deb", "-x", str(package_and_image()[0]), str(cls.root)])

    def shell(self, script):
        path = [f"{self.root}/usr/bin", conda("kubernetes-client"), conda("kubernetes-helm"), tools().kubernetes,
                os.environ["PATH"]]
        script = f"cd {self.folder}\n" + script.replace("/usr/share/pintle", f"{self.root}/usr/share/pintle")
        try:
            return run(["bash", "-e", "-o", "pipefail", "-c", script], timeout=LONG_STEP_LIMIT, environment={
                "PATH": ":".join(path), "HOME": self.folder, "KUBECONFIG": self.cluster.kubeconfig()})
        except Exception as error:
            raise self.failureException(f"{error}\n{self.report()}") from None

    def blocks(self, page, heading):
        return guide.blocks(page, heading)
