"""The commands in the manual, as written: the ```sh blocks of these pages and sections, on a cluster of three with TLS."""

import os
import re
import tempfile

from tests.lib.cluster import ClusterTest
from tests.lib.processes import BUILD, KUBECTL, ROOT, main, run

# These run on the host. Sections that manage services or reach other machines belong to tests/release/package/guides.
SECTIONS = (("operations", "Check the cluster's health"), ("operations", "No space"), ("backup", "Take a backup"),
            ("kubernetes-api", None), ("web-ui", None))


class Manual(ClusterTest):
    members = 3
    controllers = True
    secure = True

    def test_every_command(self) -> None:
        environment = self.cluster.environment()
        environment["PATH"] = f"{BUILD}:{os.path.dirname(KUBECTL)}:{environment['PATH']}"
        for flag in self.cluster.member_arguments(0)[1:]:  # three members run here; this one is "this machine's"
            name, value = flag.removeprefix("--").split("=", 1)
            environment["ETCD_" + name.upper().replace("-", "_")] = value
        for page, heading in SECTIONS:
            with open(os.path.join(ROOT, "docs", page + ".md"), encoding="utf-8") as file:
                text = file.read()
            if heading:
                text = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
            blocks = re.findall(r"^```sh\n(.*?)^```", text, re.M | re.S)
            self.assertTrue(blocks, page)
            folder = tempfile.mkdtemp(dir=self.folder)
            for block in blocks:
                with self.subTest(page=page, block=block):
                    run("bash", "-euo", "pipefail", "-c", block, cwd=folder, env=environment)


if __name__ == "__main__":
    main()
