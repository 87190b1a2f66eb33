"""The API's files are rejected where kube-apiserver rejects them. With PINTLE_APISERVER, it checks kube-apiserver."""

import base64
import json
import unittest
from pathlib import Path

from tests.lib.api_server import CONFIG, UPSTREAM, ApiServer, pintle_only
from tests.lib.processes import main

ENCRYPTION = f"""kind: EncryptionConfiguration
apiVersion: {CONFIG}
resources:
- providers:
  - aescbc: {{keys: [{{name: one, secret: {base64.b64encode(bytes(32)).decode()}}}]}}
  resources:
  - configmaps
  - secrets
"""
AUDIT = """kind: Policy
apiVersion: audit.k8s.io/v1
rules:
- level: None
  resources:
  - group: apps
    resources: [deployments]
"""
AUTHENTICATION = f"""kind: AuthenticationConfiguration
apiVersion: {CONFIG}
jwt:
- issuer:
    url: https://127.0.0.1:1
    audiences: [a]
  claimMappings:
    username: {{expression: claims.sub}}
"""
AUTHORIZATION = f"""kind: AuthorizationConfiguration
apiVersion: {CONFIG}
authorizers:
- {{type: RBAC, name: rbac}}
- type: Webhook
  name: hook
  webhook:
    timeout: 3s
    failurePolicy: Deny
    subjectAccessReviewVersion: v1
    matchConditionSubjectAccessReviewVersion: v1
    connectionInfo: {{type: KubeConfigFile, kubeConfigFile: DIRECTORY/kubeconfig}}
    matchConditions:
    - expression: "false"
"""
ADMISSION = f"""kind: AdmissionConfiguration
apiVersion: {CONFIG}
plugins:
- name: PodSecurity
  configuration:
    kind: PodSecurityConfiguration
    apiVersion: pod-security.admission.config.k8s.io/v1
    exemptions: {{namespaces: [a]}}
- name: ValidatingAdmissionWebhook
  configuration:
    {{kind: WebhookAdmissionConfiguration, apiVersion: {CONFIG}, kubeConfigFile: DIRECTORY/kubeconfig}}
- name: ResourceQuota
  configuration: {{kind: ResourceQuotaConfiguration, apiVersion: {CONFIG}}}
- name: EventRateLimit
  configuration:
    {{kind: Configuration, apiVersion: eventratelimit.admission.k8s.io/v1alpha1, limits: [{{type: User, qps: 1, burst: 1}}]}}
- name: PodTolerationRestriction
  configuration:
    {{kind: Configuration, apiVersion: podtolerationrestriction.admission.k8s.io/v1alpha1, default: [{{operator: Exists}}]}}
"""
EGRESS = """kind: EgressSelectorConfiguration
apiVersion: apiserver.k8s.io/v1beta1
egressSelections:
- name: cluster
  connection:
    proxyProtocol: Direct
"""
KUBECONFIG = """kind: Config
current-context: a
contexts:
- {name: a, context: {cluster: a, user: a}}
clusters:
- name: a
  cluster:
    server: https://127.0.0.1:1
    insecure-skip-tls-verify: true
users:
- name: a
  user:
    token: secret
"""
VALID = {"encryption-provider-config": ENCRYPTION, "audit-policy-file": AUDIT, "authentication-config": AUTHENTICATION,
         "authorization-config": AUTHORIZATION, "admission-control-config-file": ADMISSION,
         "egress-selector-config-file": EGRESS, "authentication-token-webhook-config-file": KUBECONFIG}


class FileValidation(unittest.TestCase):
    def start(self, files, *flags):
        """Returns the log of a server that has not started, or None."""
        with ApiServer() as api:
            api.write("kubeconfig", KUBECONFIG)
            named = [f"--{flag}={api.write(flag, text.replace('DIRECTORY', api.directory))}" for flag, text in files.items()]
            if "admission-control-config-file" in files:
                named.append("--enable-admission-plugins=EventRateLimit,PodTolerationRestriction")
            try:
                api.start(*named, *flags)
            except AssertionError:
                return api.log()
            return None

    def assert_rejected(self, flag, *edits):
        """An edit is the old text, the new text and the error. Without an old text, the new one is appended."""
        for old, new, error in edits:
            with self.subTest(new or old):
                self.assertIn(old, VALID[flag])
                log = self.start({flag: VALID[flag].replace(old, new) if old else VALID[flag] + new})
                self.assertIsNotNone(log, "it has started")
                if not UPSTREAM:
                    self.assertIn(json.dumps(error)[1:-1], log)

    def test_what_kube_apiserver_tolerates_starts(self):
        self.assertIsNone(self.start(VALID | {
            "encryption-provider-config": "---\n" + ENCRYPTION.replace("{name: one,", "{<<: {name: one},") + "---\n",
            "audit-policy-file": AUDIT + "  level: Metadata\n  comment: unknown\nmetadata: {name: a}\n",
            "egress-selector-config-file": EGRESS + "---\nsecond: document\n",
            "authentication-token-webhook-config-file": KUBECONFIG.replace("user: a", "user: absent") + "    unknown: a\n"}))

    def test_an_unclosed_quote_is_rejected_with_its_line(self):
        for flag, text in VALID.items():
            last = text.count("\n") + 1
            self.assert_rejected(flag, ("", 'a: "b\nc: d\n', f"line {last}: while scanning a quoted scalar"))

    def test_encryption(self):
        self.assert_rejected(
            "encryption-provider-config", ("- configmaps", '- "configmaps', "line 7: while scanning a quoted scalar"),
            ("", "  resources: [pods]\n", 'line 9: key "resources" already set'),
            ("", "resource: []\n", 'line 9: the file: unknown field "resource"'),
            ("  - secrets", "\t- secrets", "line 8: found a tab character"))

    def test_audit_policy(self):
        self.assert_rejected(
            "audit-policy-file", ("apps", "apps/v1", "not the name of an API group"),
            ("resources: [", "resourceNames: [", "requires at least one resource"),
            ("[deployments]", "deployments", "line 7: json: cannot unmarshal string"))

    def test_authentication(self):
        self.assert_rejected(
            "authentication-config", ("audiences", "audience", 'line 6: strict decoding error: unknown field "jwt[0].issuer.a'),
            ("", "metadata: {name: a}\n", 'line 9: strict decoding error: unknown field "metadata"'),
            ("[a]", "[a, a]\n    audienceMatchPolicy: MatchAny", "audiences has a duplicate"),
            (":1", ":1?a=b", "query"),
            ("[a]", "[a]\n    discoveryURL: https://127.0.0.1:1/", "must be different"),
            ("[a]", "[a]\n    certificateAuthority: none", "no PEM"),
            ("claims.sub}", "claims.email}\n  claimValidationRules: [{expression: 'true', message: email_verified}]",
             "must check claims.email_verified"),
            ("claims.sub", '"claims.?email.orValue(\'\')"', "must check claims.email_verified"),
            ("", "  claimValidationRules: [{expression: 'true', requiredValue: a}]\n", "requiredValue needs a claim"),
            ("", "  userValidationRules: [{expression: 'true'}, {expression: 'true'}]\n", "duplicate expression"),
            ("", "  userValidationRules: [{expression: user.username}]\n", "must evaluate to bool"),
            ("", "    extra: [{key: a.b/c, valueExpression: claims.a}, {key: a.b/c, valueExpression: claims.b}]\n",
             "duplicate key"))

    def test_authorization(self):
        self.assert_rejected(
            "authorization-config", (", name: rbac", "", "name is required"),
            ("name: hook", "name: rbac", "an earlier authorizer"),
            ("", "- {type: RBAC, name: again}\n", "an earlier authorizer"),
            ("    matchConditionSubjectAccessReviewVersion: v1\n", "", "must be v1"),
            ("", '    - expression: "false"\n', "must be distinct"),
            ("DIRECTORY/", "", "must be an absolute path"),
            ("", "    authorizedTTL: inf\n", "is not a duration"),
            ("", "    timeout: 5s\n", 'line 15: key "timeout" already set'))

    def test_admission(self):
        self.assert_rejected(
            "admission-control-config-file", ("exemptions", "exemption", "PodSecurity: line 8: strict decoding error"),
            ("[a]", "[a, a]", "listed twice"), ("[a]", "[A]", "not a valid name"),
            ("kind: WebhookAdmissionConfiguration,", "", "line 10: expected kind WebhookAdmissionConfiguration"),
            ("kubeConfigFile: DIRECTORY/kubeconfig", "kubeconfigFile: ''", "line 11: strict decoding error"),
            ("DIRECTORY/", "", "must be an absolute file path"),
            ("ResourceQuotaConfiguration", "Quota", "line 13: expected kind ResourceQuotaConfiguration"),
            ("{type: User, qps: 1, burst: 1}", "", "limits must not be empty"),
            ("Exists", "Exist", "line 19: default[0].operator"))

    def test_egress(self):
        self.assert_rejected("egress-selector-config-file", ("proxyProtocol", "protocol", "line 6: strict decoding error"))

    def test_a_webhooks_kubeconfig(self):
        self.assert_rejected(
            "authentication-token-webhook-config-file", ("current-context: a", "current-context: gone", "no context 'gone'"),
            ("current-context: a\n", "", "names no http or https server"),
            ("true", "'true'", "line 9: insecure-skip-tls-verify has the wrong type"),
            ("secret", "123", "line 13: token has the wrong type"),
            ("Config", "Pod", "line 1: kind must be Config"),
            ("", "- name: a\n", "line 14: name is repeated"),
            ("", "    as-groups: [a]\n", "line 14: as-groups is not supported"),
            ("true", "true\n    certificate-authority: DIRECTORY/tokens", "cannot be used with"))

    def test_a_key_or_token_file_must_be_a_file(self):
        for flag in ("token-auth-file", "service-account-key-file"):
            with self.subTest(flag):
                self.assertIn("is a directory", self.start({}, f"--{flag}={Path(__file__).parent}") or "")
        self.assertIsNotNone(self.start({"service-account-key-file": ""}))

    @pintle_only
    def test_what_follows_the_first_document_must_parse_and_cannot_hold_encryption_rules(self):
        self.assert_rejected("audit-policy-file", ("", "---\na: [\n", "line 10: "))
        self.assert_rejected("encryption-provider-config", ("", "---\n" + ENCRYPTION, "multiple YAML documents"))


if __name__ == "__main__":
    main()
