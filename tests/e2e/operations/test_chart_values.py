"""What the Helm chart renders, which values it rejects, and its upgrade from the last release. Exit status 77: no conda."""

import json
import re
import unittest
from pathlib import Path

from tests.lib.cluster import ClusterTest
from tests.lib.processes import ROOT, main, run
from tests.upstream.nodes.real_nodes import conda

PREVIOUS_RELEASE = "80c55c04"


def render(values):
    return run(f"{conda('kubernetes-helm')}/helm", "template", "store", f"{ROOT}/deploy/chart", "--values", "-",
               stdin=json.dumps(values), check=False)


class ChartValues(unittest.TestCase):
    def text(self, **values):
        done = render(values)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_the_defaults_have_three_members_and_nothing_optional(self):
        text = self.text()
        self.assertIn("replicas: 3", text)
        self.assertNotRegex(text, "ARCHIVE|initContainers|PodMonitor|NetworkPolicy")
        # As after an upgrade with --reuse-values from a chart that lacked them.
        oldest = ("image", "insecure", "kubernetesApi", "bootstrap", "storage", "settings", "resources", "nodeSelector",
                  "tolerations")
        names = re.findall(r"^(\w+):", Path(ROOT, "deploy/chart/values.yaml").read_text(), re.M)
        self.assertEqual(self.text(**{name: None for name in names if name not in oldest}), text)

    def test_no_template_depends_on_anything_but_the_values(self):
        for path in Path(ROOT, "deploy/chart/templates").iterdir():
            self.assertNotRegex(path.read_text(),
                                r"helm\.sh/hook|\{\{[^}]*\b(lookup|now|rand[A-Z]|gen[A-Z]|uuid|Release\.(Is|Rev))")

    def test_the_job_gets_another_name_if_its_pod_changes(self):
        def name(**values):
            return re.search(r"kind: Job\nmetadata:\n  name: (.*)", self.text(**values))[1]
        self.assertEqual(name(), name(replicas=5))
        self.assertEqual(len({name(), name(image={"tag": "2"}), name(podLabels={"a": "b"})}), 3)
        self.assertLessEqual(len(name(fullnameOverride="x" * 52)), 63)
        for values in ({"insecure": True}, {"keyringSecret": "own"}, {"tls": {"secret": "own"}}):
            self.assertNotRegex(self.text(**values), 'kind: Job|"secrets"')

    def test_another_name_is_in_every_object_and_selector(self):
        everything = {"podMonitor": {"enabled": True}, "prometheusRule": {"enabled": True}, "networkPolicy": {"enabled": True},
                      "backup": {"schedule": "@daily", "claim": "c"}}
        for tls in ({}, {"issuerRef": {"name": "ca"}}):
            text = self.text(fullnameOverride="other", tls=tls, **everything)
            self.assertNotRegex(re.sub("spec: .*alert.*", "", text), r"\bstore\b")
        self.assertIn(r'namespace=\"default\", pod=~\"other-[0-9]+\"', text)
        self.assertNotIn("job=~", text)
        self.assertIn("serviceName: store-events-members", self.text(nameOverride="events"))

    def test_the_user_can_be_any(self):
        backup = {"schedule": "@daily", "claim": "c"}
        self.assertNotIn("65532", self.text(platformAssignsUser=True, backup=backup))
        self.assertEqual(self.text(podSecurityContext={"runAsUser": 1234}, backup=backup).count('"runAsUser":1234'), 3)

    def test_the_api_is_off_unless_it_is_asked_for(self):
        """The objects may belong to a kube-apiserver that uses the store."""
        self.assertIn('ETCD_API_ENABLED\n          value: "false"', self.text())
        self.assertIn('ETCD_API_ENDPOINT_RECONCILER_TYPE\n          value: "none"', self.text())
        self.assertNotRegex(self.text(kubernetesApi=True), "RECONCILER|API_ENABLED")
        self.assertNotIn("API_ENABLED", self.text(settings={"api-listen-url": "https://0.0.0.0:7443"}))

    def test_a_list_in_the_settings_is_joined_with_commas(self):
        self.assertIn('ETCD_API_AUDIENCES\n          value: "a,b"', self.text(settings={"api-audiences": ["a", "b"]}))

    def test_the_replica_count_names_the_members(self):
        text = self.text(replicas=5)
        self.assertIn("replicas: 5", text)
        self.assertRegex(text, r'store-4=https://store-4\.store-members\.default\.svc:2380"')

    def test_the_archive_and_the_restore(self):
        values = {"archive": {"url": "s3://b/p?region=r&endpoint=https://s3", "retention": 0, "credentialsSecret": "aws",
                              "keySecret": "k"},
                  "restore": {"from": "s3://b/old", "at": 315360000000}}
        text = self.text(**values)
        for expected in ('value: "s3://b/p?region=r&endpoint=https://s3"', 'ETCD_ARCHIVE_RETENTION\n          value: "0"',
                         'secretRef: {name: "aws", optional: true}', 'secretName: "k", defaultMode: 0440, optional: true',
                         '"s3://b/old","--if-new","--wait-for-members","--at=315360000000"'):
            self.assertIn(expected, text)
        self.assertEqual(text.count("PINTLE_ARCHIVE_KEY_OPTIONAL"), 2)  # without it, a keyring of 1.3.0 stops the restore
        self.assertNotIn("initContainers", self.text(**values, bootstrap=False))

    def test_the_archives_key_is_the_keyrings_unless_another_is_given(self):
        values = {"archive": {"url": "/a"}, "backup": {"schedule": "@daily", "url": "s3://b/p/"},
                  "restore": {"id": 1, "at": 5, "from": "/old"}}
        own, secret = "/etc/pintle/$(POD_NAME).keyring", "/etc/pintle-archive/key"
        for more, file in (({}, own), ({"keyringSecret": "own"}, own), ({"archive": {"url": "/a", "keySecret": "k"}}, secret),
                           ({"settings": {"archive-key-file": "/k"}}, "/k")):
            text = self.text(**values | more)
            self.assertIn(f'ETCD_ARCHIVE_KEY_FILE\n          value: "{file}"', text)
            self.assertIn(f'"--archive-key-file={file}"', text)
            self.assertIn(f'PINTLE_ARCHIVE_KEY_FILE, value: "{file.replace("$(POD_NAME)", "store-0")}"', text)
            self.assertEqual("--allow-unencrypted" in text, file == own)
            self.assertEqual(text.count("name: archive-key,"), 4 * (file == secret))
        self.assertIn(f'PINTLE_ARCHIVE_KEY_FILE, value: "{own}"', self.text(backup=values["backup"]))
        self.assertNotIn("--allow-unencrypted", self.text(**values | {"restore": {"id": 1, "at": 5}}))
        self.assertNotRegex(self.text(**values, insecure=True), "(?i)archive.key")

    def test_only_the_issuer_is_trusted_but_all_of_an_own_ca_file(self):
        backup = {"schedule": "@daily", "claim": "c"}
        text = self.text(tls={"issuerRef": {"name": "ca"}}, backup=backup)
        self.assertIn('ETCD_TRUST_ONLY_ISSUER\n          value: "true"', text)
        self.assertIn('"--trust-only-issuer"', text)
        self.assertNotRegex(self.text(tls={"secret": "own"}, backup=backup), "(?i)only.issuer")

    def test_a_recovery_neither_founds_nor_restores(self):
        text = self.text(recoverFrom="store-2", restore={"from": "/backup.db"})
        self.assertIn('ETCD_INITIAL_CLUSTER_STATE\n          value: "existing"', text)
        self.assertNotIn("initContainers", text)

    def test_the_monitor_and_the_policy(self):
        text = self.text(podMonitor={"enabled": True, "labels": {"release": "prometheus"}}, networkPolicy={"enabled": True})
        self.assertRegex(text, r'kind: PodMonitor\nmetadata:\n.*\n.*"release":"prometheus"')
        self.assertIn('- from: [{"podSelector":{}}]\n    ports:\n    - {port: 2379}', text)

    def test_values_that_the_previous_chart_took_still_render(self):
        default = self.text()
        for values in ({"recoverFrom": False}, {"keyringSecret": False}, {"affinity": []}, {"storage": {"className": False}},
                       {"image": {"tag": False}}, {"replicas": "3"}, {"enabled": "yes", "global": {"a": 1}},
                       {"archive": False, "restore": "", "podMonitor": [], "networkPolicy": False},
                       {"extraVolumes": False, "extraVolumeMounts": ""},
                       {"image": {"downgradeFrom": ""}}, {"image": {"downgradeFrom": None}}):
            self.assertEqual(self.text(**values), default, values)
        self.assertIn('storageClassName: "1"', self.text(storage={"className": 1}))
        self.assertRegex(self.text(image={"pullPolicy": ""}), "imagePullPolicy: *\n")

    def test_unknown_values_are_rejected(self):
        sections = ("image", "storage", "archive", "restore", "podMonitor", "networkPolicy", "resources", "tls", "auth", "backup",
                    "service", "serviceAccount", "rbac", "prometheusRule")
        for values in ({"misspelt": 5}, *({section: {"misspelt": 5}} for section in sections)):
            done = render(values)
            self.assertNotEqual(done.returncode, 0, values)
            self.assertIn("'misspelt' not allowed", done.stderr)

    def test_invalid_values_are_rejected(self):
        for values, name in (({"replicas": 2}, "replicas"), ({"kubernetesApi": "false"}, "kubernetesApi"),
                             ({"insecure": "false"}, "insecure"), ({"restore": {"from": "s3://b"}}, "restore.at"),
                             ({"restore": {"from": "/archive", "at": "latest"}}, "restore.at"),
                             ({"restore": {"id": "a", "at": "40m"}, "archive": {"url": "/a"}}, "restore.at"),
                             ({"restore": {"id": "a"}, "archive": {"url": "/a"}}, "restore.at"),
                             ({"restore": {"at": 5}, "archive": {"url": "/a"}}, "restore.id"),
                             ({"restore": {"id": "../a", "from": "/b.db"}}, "id"), ({"restore": {"id": "a"}}, "archive.url"),
                             ({"restore": {"automatic": True}}, "archive.url"), ({"backup": {"claim": "c"}}, "schedule"),
                             ({"backup": {"schedule": "@daily"}}, "backup.claim"),
                             ({"tls": {"secret": "s"}, "insecure": True}, "only one"),
                             ({"tls": {"secret": "s"}, "kubernetesApi": True}, "keyring"),
                             ({"podLabels": {"app.kubernetes.io/name": "x"}}, "podLabels"),
                             ({"archive": {"retention": "7d"}}, "retention"),
                             ({"image": {"downgradeFrom": "1.2.0"}}, "downgradeFrom")):
            done = render(values)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(name, done.stderr)


class ChartUpgrade(ClusterTest):
    members = 1
    secure = True

    def helm(self, *arguments, **options):
        run(f"{conda('kubernetes-helm')}/helm", f"--kubeconfig={self.cluster.kubeconfig()}", *arguments, **options)

    def stateful_set(self):
        return self.cluster.api().get("/apis/apps/v1/namespaces/default/statefulsets/store")["spec"]

    def test_the_previous_releases_values_are_reused_and_a_rollback_restores_its_pods(self):
        run("git", "-C", ROOT, "archive", f"--output={self.folder}/chart.tar", PREVIOUS_RELEASE, "deploy/chart")
        run("tar", "--extract", "--file=chart.tar", cwd=self.folder)
        values = {"replicas": 5, "archive": {"url": "s3://b/p", "keySecret": "k"}, "restore": {"from": "/backup.db"},
                  "settings": {"quota-backend-bytes": 4294967296}, "networkPolicy": {"enabled": True}, "recoverFrom": False}
        self.helm("install", "store", f"{self.folder}/deploy/chart", "--values=-", stdin=json.dumps(values))
        installed = self.stateful_set()
        self.helm("upgrade", "store", f"{ROOT}/deploy/chart", "--reuse-values", "--set=image.tag=later")
        upgraded = self.stateful_set()
        old, new = (each["template"]["spec"]["containers"][0] for each in (installed, upgraded))
        self.assertRegex(new["image"], ":later$")
        added = ("ETCD_TLS_SAN", "PINTLE_ARCHIVE_KEY_OPTIONAL", "PINTLE_STATEFUL_SET")
        self.assertEqual([each for each in new["env"] if each["name"] not in added], old["env"])
        self.assertEqual({**upgraded, "template": None}, {**installed, "template": None})
        self.helm("rollback", "store")
        self.assertEqual(self.stateful_set(), installed)


if __name__ == "__main__":
    conda("kubernetes-helm")
    main()
