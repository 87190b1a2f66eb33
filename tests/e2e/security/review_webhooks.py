"""Token, authorization and image policy webhooks on loopback, and the configuration that names them or an OIDC provider."""

import collections
import http.server
import socket
import tempfile
from pathlib import Path

from tests.e2e.security.oidc_provider import Provider
from tests.lib.https_server import HttpsServer, serve_in_background
from tests.lib.processes import free_ports

from tests.lib.sockets import reset_on_close
RBAC = {"type": "RBAC", "name": "rbac"}


def respond(request, status, body=b"", headers=()):
    """For a page whose response is not JSON. Does not return."""
    request.send_response(status)
    for name, value in (("Content-Length", len(body)), *headers):
        request.send_header(name, value)
    request.end_headers()
    request.wfile.write(body)
    raise ConnectionAbortedError


def reset(request):
    """For a page that ends the connection with a TCP reset. Does not return."""
    reset_on_close(request.connection)
    socket.close(request.connection.detach())
    raise ConnectionAbortedError


class ReviewWebhooks(HttpsServer):
    """Lives as long as `api`, an ApiServer. `specs` has what each webhook was asked."""

    def __init__(self, api):
        super().__init__(tempfile.mkdtemp(dir=api.directory), free_ports(1)[0])
        api.callback(self.close)
        self.api = api
        self.specs = collections.defaultdict(list)
        self.origin = f"https://{{host}}:{self.port}"

    def drop_tls(self):
        """Later kubeconfigs name an http port, which saves a test with hundreds of calls most of its time."""
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self.server.RequestHandlerClass)
        self.api.callback(serve_in_background(server))
        self.origin = f"http://127.0.0.1:{server.server_port}"

    def serve(self, name, status_of):
        """`status_of` gets the HTTP request and the review's spec."""
        def page(request, review):
            self.specs[name].append(review["spec"])
            return {**review, "status": status_of(request, review["spec"])}
        self.pages["/" + name] = page

    def kubeconfig(self, name, host="localhost", **user):
        cluster = {"server": f"{self.origin.format(host=host)}/{name}", "certificate-authority": self.authority.ca,
                   "tls-server-name": "localhost"}
        return self.api.write(name + "-kubeconfig", {
            "apiVersion": "v1", "kind": "Config", "current-context": "c", "users": [{"name": "u", "user": user}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": cluster}]})

    def token_flags(self, name):
        return ["--authentication-token-webhook-config-file=" + self.kubeconfig(name),
                "--authentication-token-webhook-version=v1"]

    def authorizer(self, name, *conditions, **kubeconfig):
        """An entry of the AuthorizationConfiguration. It fails open and has no cache."""
        return {"type": "Webhook", "name": name, "webhook": {
            "timeout": "30s", "subjectAccessReviewVersion": "v1", "matchConditionSubjectAccessReviewVersion": "v1",
            "failurePolicy": "NoOpinion", "cacheAuthorizedRequests": False, "cacheUnauthorizedRequests": False,
            "connectionInfo": {"type": "KubeConfigFile", "kubeConfigFile": self.kubeconfig(name, **kubeconfig)},
            "matchConditions": [{"expression": each} for each in conditions]}}


def start_provider(api):
    """An OIDC provider with the key "k", which lives as long as `api`."""
    provider = Provider(tempfile.mkdtemp(dir=api.directory), free_ports(1)[0])
    api.callback(provider.close)
    provider.add_key("k")
    return provider


def jwt_issuer(provider, name="", rules=(), **mappings):
    """An entry of the AuthenticationConfiguration. With a name, it is a further issuer that has the provider's keys."""
    url = provider.url + name
    provider.pages[f"/realm{name}/.well-known/openid-configuration"] = lambda: {
        "issuer": url, "jwks_uri": provider.url + "/keys?tenant=a"}
    return {"issuer": {"url": url, "audiences": ["kubernetes"], "certificateAuthority": Path(provider.authority.ca).read_text()},
            "claimValidationRules": [{"expression": rule} for rule in rules],
            "claimMappings": {"username": {"claim": "sub", "prefix": ""}, **mappings}}
