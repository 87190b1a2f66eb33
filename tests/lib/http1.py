"""HTTP/1.1 requests. Nothing here retries, follows a redirect or uses a proxy."""

import contextlib
import http.client
import json
import urllib.parse
from typing import NamedTuple

from tests.lib.deadline import DEADLINE
from tests.lib.pki import client_tls

# What a connection raises when the peer is gone, hangs or sends no HTTP.
ERRORS = (OSError, http.client.HTTPException)


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def text(self):
        return self.body.decode(errors="replace")

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def value(self):
        """The decoded JSON object, or else the text."""
        return self.json if self.body.startswith(b"{") else self.text


class Connection(contextlib.AbstractContextManager):
    """One connection, kept alive. A failure raises one of ERRORS, and the next request connects again.

    Without `tls`, an https server is not verified. `headers` go with every request."""

    def __init__(self, url, tls=None, headers=None, timeout=DEADLINE):
        parts = urllib.parse.urlsplit(url)
        self.headers = headers or {}
        self.raw = (http.client.HTTPSConnection(parts.netloc, context=tls or client_tls(), timeout=timeout)
                    if parts.scheme == "https" else http.client.HTTPConnection(parts.netloc, timeout=timeout))

    def open(self, method, path, body=None, headers=None):
        """The response, with its body still to be read. Bytes and text are sent as they are, other bodies as JSON."""
        if body is not None and not isinstance(body, (bytes, str)):
            body = json.dumps(body)
        implied = {} if body is None else {"Content-Type": "application/json"}
        with self.closed_on_error():
            self.raw.request(method, path, body.encode() if isinstance(body, str) else body,
                             {**implied, **self.headers, **(headers or {})})
            return self.raw.getresponse()

    def request(self, method, path, body=None, headers=None):
        response = self.open(method, path, body, headers)
        with self.closed_on_error():
            return Response(response.status, response.headers, response.read())

    @contextlib.contextmanager
    def closed_on_error(self):
        try:
            yield
        except ERRORS:
            self.close()
            raise

    def close(self):
        self.raw.close()

    def __exit__(self, *_):
        self.close()


def target(url):
    """The path and query, exactly as they are written."""
    return url[len("{0.scheme}://{0.netloc}".format(urllib.parse.urlsplit(url))):] or "/"


def request(method, url, body=None, headers=None, tls=None, timeout=DEADLINE):
    """One request on a connection of its own. Without a response, the status is 0 and the body is the reason."""
    try:
        with Connection(url, tls, timeout=timeout) as connection:
            return connection.request(method, target(url), body, headers)
    except ERRORS as error:
        return Response(0, http.client.HTTPMessage(), repr(error).encode())


def get(url, **options):
    return request("GET", url, **options)


@contextlib.contextmanager
def stream(method, url, body=None, headers=None, tls=None, timeout=DEADLINE):
    """The response to read from, such as a watch's lines."""
    with Connection(url, tls, timeout=timeout) as connection, connection.open(method, target(url), body, headers) as response:
        yield response
