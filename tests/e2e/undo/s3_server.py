"""SeaweedFS as an S3 server with the bucket "backups". Its ports are fixed, so it needs a network namespace."""

import json
import os
import signal
from pathlib import Path

from tests.lib.deadline import wait_for
from tests.lib.pki import Authority
from tests.lib.processes import Process, fetch_conda, run

KEY_ID, SECRET = "pintle", "s3cr/et+with=signs"


def find_weed():
    return fetch_conda("seaweedfs", "4.18") + "/weed"


class S3Server:
    """HTTP on port 8333, and HTTPS on 8334."""

    def __init__(self, folder, add_cleanup, address="127.0.0.1"):
        self.address = address
        self.authority = Authority(folder, "s3")
        certificate, key = self.authority.sign("server", "server", f"IP:{address}")
        Path(folder, "s3.json").write_text(json.dumps({"identities": [{
            "name": "pintle", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}], "actions": ["Admin"]}]}))
        os.mkdir(f"{folder}/weed")
        self.process = Process("weed", folder, [
            find_weed(), "server", f"-dir={folder}/weed", f"-ip={address}", "-master.volumeSizeLimitMB=64", "-volume.max=50",
            "-s3", "-s3.domainName=s3.localhost",
            f"-s3.config={folder}/s3.json", "-s3.port.https=8334", f"-s3.cert.file={certificate}", f"-s3.key.file={key}",
            f"-filer.localSocket={folder}/filer.sock", f"-s3.localSocket={folder}/s3.sock"])
        add_cleanup(self.process.stop, signal.SIGKILL)
        self.process.start()
        for path in ("backups", "backups/ready"):
            wait_for("SeaweedFS", lambda path=path: self.put(path))

    def put(self, *paths):
        """Empty files, or a bucket. A path may have curl's ranges."""
        return self.curl("-X", "PUT", *(f"http://{self.address}:8333/{path}" for path in paths))

    def get(self, path, file):
        return self.curl("-o", file, f"http://{self.address}:8333/{path}")

    def curl(self, *arguments):
        return run("curl", "-fsS", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{KEY_ID}:{SECRET}",
                   "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *arguments, check=False).returncode == 0
