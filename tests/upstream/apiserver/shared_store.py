"""The set-up of side_by_side: one command line, its files and webhooks, and the two servers that are started with it."""

import collections
import json
import os
import signal
import ssl

from tests.lib.kube_apiserver import TOKEN, write_token_file
from tests.e2e.security.oidc_provider import Provider
from tests.lib.api import CORE, Api
from tests.lib.deadline import wait_for
from tests.lib.https_server import HttpsServer
from tests.lib.member import is_ready
from tests.lib.pki import Authority
from tests.lib.processes import BINARY, Process, free_ports
from tests.upstream.apiserver import audit_events, servers

CIPHER = "ECDHE-ECDSA-AES128-GCM-SHA256"
PLUGINS = ("NodeRestriction,AlwaysPullImages,DenyServiceExternalIPs,EventRateLimit,ImagePolicyWebhook,PodNodeSelector,"
           "PodTolerationRestriction,ExtendedResourceToleration,LimitPodHardAntiAffinityTopology,"
           "OwnerReferencesPermissionEnforcement")
CONFIG = "apiserver.config.k8s.io/v1"
# By user, what the authorization webhook allows.
ALLOWED = {"carl": {("get", "serviceaccounts")}, "creator": {("create", "roles"), ("create", "configmaps")},
           "escalator": {("create", "roles"), ("escalate", "roles"), ("impersonate", "users")}}


def token_status(spec):
    user = spec["token"].removeprefix("hook-")
    return {"authenticated": user != spec["token"], "audiences": ["elsewhere"] if user == "elsewhere" else [],
            "user": {"username": user, "uid": "7", "groups": ["hooked"], "extra": {"k": ["v"]}}}


def access_status(spec):
    wanted = spec["resourceAttributes"]
    if spec["user"] == "bob" and wanted["resource"] == "endpoints":
        return None
    if spec["user"] == "bob" and wanted["resource"] == "secrets":
        return {"allowed": False, "denied": True, "reason": "no secrets"}
    return {"allowed": (wanted["verb"], wanted["resource"]) in ALLOWED.get(spec["user"], ())}


def image_status(spec):
    return {"allowed": not any(each["image"].startswith("evil") for each in spec["containers"]), "reason": "it is evil"}


class SharedStore:
    def __init__(self, stack, program, directory):
        self.directory = directory
        self.users, self.proxy = Authority(directory, "users"), Authority(directory, "proxy")
        *self.ports, client, peer, hooks, provider = free_ports(6)
        with open(self.users.ca, encoding="ascii") as file:
            self.hooks = HttpsServer(directory, hooks, file.read(), keep_alive=True)
        self.hooks.server.socket.context.verify_mode = ssl.CERT_OPTIONAL  # admission webhooks get no certificate
        self.provider = Provider(directory, provider)
        self.provider.add_key("k")
        stack.callback(self.hooks.close)
        stack.callback(self.provider.close)
        self.reviews = collections.defaultdict(list)
        self.etcd_url = f"http://127.0.0.1:{client}"
        shared = self.shared_flags()
        theirs, ours = ([*shared, f"--secure-port={port}", f"--advertise-address=192.0.2.{number}",
                         f"--audit-log-path={self.audit_log(name)}"]
                        for number, (name, port) in enumerate(zip(("upstream", "pintle"), self.ports), 1))
        manifest = self.write("manifest", {"kind": "Pod", "spec": {"containers": [{"command": ["kube-apiserver", *ours]}]}})
        self.member = Process("pintle", directory, [
            BINARY, f"--data-dir={directory}/data", "--unsafe-no-fsync", f"--listen-client-urls={self.etcd_url}",
            f"--advertise-client-urls={self.etcd_url}", f"--listen-peer-urls=http://127.0.0.1:{peer}",
            f"--api-flags-from={manifest}"])
        upstream = Process("kube-apiserver", directory, [program, *theirs])
        for process in (self.member, upstream):
            stack.callback(process.stop, signal.SIGKILL)
            process.start()
        for process, port in zip((upstream, self.member), self.ports):  # the store is kube-apiserver's at first
            def ready(process=process, url=f"https://127.0.0.1:{port}"):
                assert process.pid() and self.member.pid(), process.log_tail() + self.member.log_tail()
                return is_ready(api_url=url, api_token=TOKEN) and Api(url, token=TOKEN).status(CORE) == 200
            wait_for(process.name, ready)

    def clients(self, certificate=None):
        return [servers.Server(name, port, etcd_url=self.etcd_url, certificate=certificate)
                for name, port in zip(("upstream", "pintle"), self.ports)]

    def audit_log(self, name):
        return os.path.join(self.directory, name + ".audit")

    def write(self, name, content):
        path = os.path.join(self.directory, name + ".json")
        with open(path, "w", encoding="utf-8") as file:
            json.dump(content, file)
        return path

    def webhook(self, kind, status_of):
        """Returns its kubeconfig."""
        def review(request, body):
            assert request.connection.getpeercert() and request.headers["Authorization"] == "Bearer secret"
            self.reviews[kind].append(body)
            return (status := status_of(body["spec"])) and {**body, "status": status}
        self.hooks.pages["/" + kind] = review
        certificate, key = self.users.sign(kind, "apiserver")
        return self.write(kind, {
            "apiVersion": "v1", "kind": "Config", "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"{self.hooks.url}/{kind}",
                                                   "certificate-authority-data": self.hooks.bundle()}}],
            "users": [{"name": "u", "user": {"client-certificate": os.path.relpath(certificate, self.directory),
                                             "client-key": key, "token": "secret"}}]})

    def authentication_config(self):
        with open(self.provider.authority.ca, encoding="ascii") as file:
            issuer = {"url": self.provider.url, "audiences": ["first", "second"], "audienceMatchPolicy": "MatchAny",
                      "certificateAuthority": file.read()}
        return self.write("authentication", {
            "apiVersion": CONFIG, "kind": "AuthenticationConfiguration",
            "anonymous": {"enabled": True, "conditions": [{"path": "/livez"}]},
            "jwt": [{"issuer": issuer,
                     "claimValidationRules": [{"claim": "tenant", "requiredValue": "a"}, {"expression": "claims.level > 1"}],
                     "claimMappings": {"username": {"expression": "'jwt:' + claims.sub"}, "uid": {"claim": "sub"},
                                       "groups": {"expression": "claims.roles"},
                                       "extra": [{"key": "example.com/tenant", "valueExpression": "claims.tenant"},
                                                 {"key": "example.com/none", "valueExpression": "claims.?none.orValue('')"}]},
                     "userValidationRules": [{"expression": "!user.username.endsWith(':root')"}]}]})

    def authorization_config(self):
        return self.write("authorization", {"apiVersion": CONFIG, "kind": "AuthorizationConfiguration", "authorizers": [
            {"type": "Node", "name": "node"},
            {"type": "Webhook", "name": "hook", "webhook": {
                "timeout": "10s", "subjectAccessReviewVersion": "v1", "matchConditionSubjectAccessReviewVersion": "v1",
                "failurePolicy": "Deny", "cacheAuthorizedRequests": False, "cacheUnauthorizedRequests": False,
                "connectionInfo": {"type": "KubeConfigFile",
                                   "kubeConfigFile": self.webhook("SubjectAccessReview", access_status)},
                "matchConditions": [{"expression": "has(request.resourceAttributes)"},
                                    {"expression": "request.resourceAttributes.namespace != 'kube-system'"}]}},
            {"type": "RBAC", "name": "rbac"}]})

    def admission_config(self):
        events = self.write("events", {"apiVersion": "eventratelimit.admission.k8s.io/v1alpha1", "kind": "Configuration",
                                       "limits": [{"type": "Namespace", "qps": 1, "burst": 3}]})
        return self.write("admission", {"apiVersion": CONFIG, "kind": "AdmissionConfiguration", "plugins": [
            {"name": "PodSecurity", "configuration": {
                "apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration",
                "defaults": {"enforce": "baseline", "enforce-version": "v1.30"}, "exemptions": {"namespaces": ["exempt"]}}},
            {"name": "EventRateLimit", "path": os.path.basename(events)},
            {"name": "PodNodeSelector", "configuration": {"podNodeSelectorPluginConfig": {"placed": "zone=a"}}},
            {"name": "ImagePolicyWebhook", "configuration": {
                "imagePolicy": {"kubeConfigFile": self.webhook("ImageReview", image_status)}}}]})

    def shared_flags(self):
        certificate, key = self.users.sign("serving", "serving", "IP:127.0.0.1")
        return [
            f"--etcd-servers={self.etcd_url}", "--bind-address=127.0.0.1", f"--tls-cert-file={certificate}",
            f"--tls-private-key-file={key}", "--tls-cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "--tls-min-version=VersionTLS12", f"--client-ca-file={self.users.ca}",
            f"--token-auth-file={write_token_file(self.directory)}", "--service-account-issuer=https://issuer.example.com",
            f"--service-account-key-file={certificate}", f"--service-account-signing-key-file={key}",
            f"--requestheader-client-ca-file={self.proxy.ca}", "--requestheader-allowed-names=front",
            "--requestheader-username-headers=X-Remote-User", "--requestheader-username-headers=X-Who",
            "--requestheader-group-headers=X-Remote-Group", "--requestheader-extra-headers-prefix=X-Remote-Extra-",
            f"--authentication-config={self.authentication_config()}", f"--authorization-config={self.authorization_config()}",
            f"--authentication-token-webhook-config-file={self.webhook('TokenReview', token_status)}",
            f"--enable-admission-plugins={PLUGINS}", f"--admission-control-config-file={self.admission_config()}",
            f"--audit-policy-file={self.write('audit', audit_events.POLICY)}", "--default-not-ready-toleration-seconds=30",
            "--service-cluster-ip-range=10.96.0.0/25,fd00::/120", "--service-node-port-range=20000-20099",
            "--runtime-config=node.k8s.io/v1=false,apps/v1/daemonsets=false", "--disable-admission-plugins=RuntimeClass",
            "--enable-aggregator-routing", "--shutdown-delay-duration=20s", "--profiling=false"]
