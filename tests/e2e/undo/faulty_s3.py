"""An S3 server in memory, on loopback, that fails when told to. It checks a signature's key, token, region and date only."""

import calendar
import http.server
import re
import threading
import time
import urllib.parse
from collections.abc import Callable
from email.message import Message

from tests.lib.https_server import serve_in_background

DROPPED, CUT, HANGING = (0, "dropped"), (0, "cut"), (0, "hanging")
MAX_SKEW_SECONDS = 900


class FaultyS3(http.server.ThreadingHTTPServer):
    def __init__(self, add_cleanup: Callable[..., None]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"s3://b?endpoint=http://127.0.0.1:{self.server_port}"
        self.files: dict[str, bytes] = {}
        self.requests: list[tuple[str, Message]] = []
        self.uploads: dict[str, dict[str, bytes]] = {}  # unfinished: by ID, the parts by their ETags
        # For the next requests: a status and a code, or None.
        self.faults: dict[str, list[tuple[int, str] | None]] = {"GET": [], "PUT": [], "POST": [], "DELETE": []}
        self.cold: tuple[str, ...] = ()  # the files with these prefixes cannot be read
        self.has_ranges = True  # otherwise it ignores the header Range
        self.token: str | None = None
        self.region = "us-east-1"
        self.clock_offset = 0
        self.stopped = threading.Event()
        add_cleanup(serve_in_background(self))
        add_cleanup(self.stopped.set)


class Handler(http.server.BaseHTTPRequestHandler):
    server: FaultyS3

    def log_message(self, *_: object) -> None:
        pass

    def respond(self, status: int, body: bytes = b"", headers: dict[str, str] | None = None) -> None:
        self.send_response_only(status)
        for name, value in (headers or {}).items():
            self.send_header(name, value)
        self.send_header("Date", self.date_time_string(int(time.time()) + self.server.clock_offset))
        self.send_header("X-Amz-Bucket-Region", self.server.region)
        self.end_headers()
        self.wfile.write(body)

    def fault(self) -> tuple[int, str] | None:
        key, _, region, *_ = self.headers["authorization"].split("=")[1].split("/")
        date = calendar.timegm(time.strptime(self.headers["x-amz-date"], "%Y%m%dT%H%M%SZ"))
        for is_wrong, fault in (
                (region != self.server.region, (400, "AuthorizationHeaderMalformed")),
                (abs(time.time() + self.server.clock_offset - date) > MAX_SKEW_SECONDS, (403, "RequestTimeTooSkewed")),
                (key != "id", (403, "InvalidAccessKeyId")),
                (self.headers["x-amz-security-token"] != self.server.token, (400, "ExpiredToken"))):
            if is_wrong:
                return fault
        planned = self.server.faults[self.command]
        return planned.pop(0) if planned else None

    def listing(self, prefix: str) -> bytes:
        entries = set()
        for key, body in list(self.server.files.items()):
            if key.startswith(prefix):
                end = key.find("/", len(prefix)) + 1
                entries.add(f"<CommonPrefixes><Prefix>{key[:end]}</Prefix></CommonPrefixes>" if end else
                            f"<Contents><Key>{key}</Key><Size>{len(body)}</Size></Contents>")
        return f"<ListBucketResult>{''.join(entries)}</ListBucketResult>".encode()

    def multipart(self, key: str, query: dict[str, str], body: bytes) -> None:
        uploads = self.server.uploads
        if "uploads" in query:
            uploads[f"{key}+/="] = {}
            self.respond(200, f"<InitiateMultipartUploadResult><UploadId>{key}+/=</UploadId>"
                              "</InitiateMultipartUploadResult>".encode())
        elif self.command == "PUT":
            tag = f'"part{query["partNumber"]}"'
            uploads[query["uploadId"]][tag] = body
            self.respond(200, headers={"ETag": tag})
        else:
            parts = uploads.pop(query["uploadId"])
            if self.command == "POST":
                self.server.files[key] = b"".join(parts[tag] for tag in re.findall("<ETag>(.*?)</ETag>", body.decode()))
            self.respond(200, b"<CompleteMultipartUploadResult/>")

    def serve(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        key, body = urllib.parse.unquote(url.path).removeprefix("/b/"), self.rfile.read(int(self.headers["content-length"] or 0))
        self.server.requests.append((self.command, self.headers))
        fault = self.fault()
        if not fault and self.command == "GET" and key and key not in self.server.files:
            fault = (404, "NoSuchKey")
        if not fault and self.command == "GET" and key.startswith(self.server.cold):
            fault = (403, "InvalidObjectState")
        if fault == DROPPED:
            return
        if fault == HANGING:
            self.server.stopped.wait()
        elif fault == CUT:
            self.respond(200, b"<ListBucketResult><Conte")
        elif fault:
            self.respond(fault[0], f"<Error><Code>{fault[1]}</Code></Error>".encode())
        elif "upload" in url.query and key:
            self.multipart(key, dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True)), body)
        elif self.command == "DELETE":
            self.server.files.pop(key, None)
            self.respond(204)
        elif self.command == "PUT":
            self.server.files[key] = body
            self.respond(200)
        elif self.server.has_ranges and (wanted := re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers["range"] or "")):
            first, whole = int(wanted[1]), self.server.files[key]
            part = whole[first:int(wanted[2]) + 1]
            self.respond(206, part, {"Content-Range": f"bytes {first}-{first + len(part) - 1}/{len(whole)}"})
        else:
            prefix = dict(urllib.parse.parse_qsl(url.query)).get("prefix", "")
            self.respond(200, self.server.files[key] if key else self.listing(prefix))

    do_GET = do_PUT = do_POST = do_DELETE = serve  # noqa: N815
