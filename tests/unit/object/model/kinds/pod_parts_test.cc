// What is refused of the parts of a pod, in Kubernetes' words.
#include <gtest/gtest.h>

#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

using Texts = std::vector<std::string>;

struct PartCase {
  const char* part;  // merged into a pod's spec that is fine
  Texts problems;    // each begins with "spec."
};

void CheckParts(const std::vector<PartCase>& cases) {
  for (const PartCase& test : cases) {
    Json spec = Json::parse(R"({"containers":[{"name":"c","image":"i:1"}]})");
    spec["serviceAccountName"] = "default";
    spec.merge_patch(Json::parse(test.part));
    const Json pod = Arrive("Pod", Json{{"spec", spec}}.dump());
    EXPECT_THAT(Problems("Pod", pod), ::testing::UnorderedElementsAreArray(test.problems))
        << test.part;
  }
}

TEST(PodParts, Volumes) {
  CheckParts({
      {R"({"volumes":[{"name":"a","emptyDir":{}},{"name":"b","configMap":{"name":"m"}},
           {"name":"c","persistentVolumeClaim":{"claimName":"p"}},{"name":"d","secret":
           {"secretName":"s","items":[{"key":"k","path":"a/b"}]}},{"name":"e","projected":{"sources":
           [{"serviceAccountToken":{"path":"token"}},{"configMap":{"name":"m"}}]}}]})",
       {}},
      {R"({"volumes":[{"name":"a","hostPath":{"path":"/x/../y","type":"Odd"}}]})",
       {"spec.volumes[0].hostPath.path: Invalid value: \"/x/../y\": must not contain '..'",
        "spec.volumes[0].hostPath.type: Unsupported value: \"Odd\": supported values: "
        "\"BlockDevice\", \"CharDevice\", \"Directory\", \"DirectoryOrCreate\", \"File\", "
        "\"FileOrCreate\", \"Socket\""}},
      {R"({"volumes":[{"name":"a","secret":{}},{"name":"b","nfs":{"server":"s","path":"x"}}]})",
       {"spec.volumes[0].secret.secretName: Required value",
        "spec.volumes[1].nfs.path: Invalid value: \"x\": must be an absolute path"}},
      {R"({"volumes":[{"name":"a","configMap":{"name":"m","defaultMode":4095,
           "items":[{"path":"/x"}]}}]})",
       {"spec.volumes[0].configMap.defaultMode: Invalid value: 4095: must be a number between 0 "
        "and 0777 (octal), both inclusive",
        "spec.volumes[0].configMap.items[0].key: Required value",
        "spec.volumes[0].configMap.items[0].path: Invalid value: \"/x\": must be a relative path"}},
      {R"({"volumes":[{"name":"a","projected":{"sources":[{"serviceAccountToken":{"path":"t",
           "expirationSeconds":5}}]}}]})",
       {"spec.volumes[0].projected.sources[0].serviceAccountToken.expirationSeconds: Invalid "
        "value: 5: may not specify a duration less than 10 minutes"}},
      {R"({"volumes":[{"name":"a","ephemeral":{"volumeClaimTemplate":{"spec":{}}}}]})",
       {"spec.volumes[0].ephemeral.volumeClaimTemplate.spec.accessModes: Required value: at least "
        "1 access mode is required",
        "spec.volumes[0].ephemeral.volumeClaimTemplate.spec.resources[storage]: Required value"}},
  });
}

TEST(PodParts, VolumesOfStorageSystems) {
  CheckParts({
      {R"({"volumes":[{"name":"a","iscsi":{"targetPortal":"t","iqn":"iqn.2001-04.com.example:storage",
           "lun":3}},{"name":"b","fc":{"targetWWNs":["w"],"lun":0}},{"name":"c","azureDisk":{
           "diskName":"d","diskURI":"/subscriptions/s","kind":"Managed"}},{"name":"d",
           "awsElasticBlockStore":{"volumeID":"v"}}]})",
       {}},
      {R"({"volumes":[{"name":"a","iscsi":{"targetPortal":"t","iqn":"x","lun":256,
           "chapAuthSession":true}},{"name":"b","iscsi":{"targetPortal":"t","iqn":"iqn.x","lun":0}}]})",
       {"spec.volumes[0].iscsi.iqn: Invalid value: \"x\": must be valid format starting with iqn, "
        "eui, or naa",
        "spec.volumes[0].iscsi.lun: Invalid value: 256: must be between 0 and 255, inclusive",
        "spec.volumes[0].iscsi.secretRef: Required value",
        "spec.volumes[1].iscsi.iqn: Invalid value: \"iqn.x\": must be valid format"}},
      {R"({"volumes":[{"name":"a","fc":{}},{"name":"b","fc":{"targetWWNs":["w"]}},{"name":"c",
           "fc":{"targetWWNs":["w"],"wwids":["i"],"lun":1}}]})",
       {"spec.volumes[0].fc.targetWWNs: Required value: must specify either targetWWNs or wwids, "
        "but not both",
        "spec.volumes[1].fc.lun: Required value: lun is required if targetWWNs is specified",
        "spec.volumes[2].fc.targetWWNs: Invalid value: [\"w\"]: targetWWNs and wwids can "
        "not be specified simultaneously"}},
      {R"({"volumes":[{"name":"a","flocker":{}},{"name":"b","flocker":{"datasetName":"a/b"}},
           {"name":"c","storageos":{}},{"name":"d","csi":{"driver":"a.b","nodePublishSecretRef":{}}}]})",
       {"spec.volumes[0].flocker: Required value: one of datasetName and datasetUUID is required",
        "spec.volumes[1].flocker.datasetName: Invalid value: \"a/b\": must not contain '/'",
        "spec.volumes[2].storageos.volumeName: Required value",
        "spec.volumes[3].csi.nodePublishSecretRef.name: Required value"}},
      {R"({"volumes":[{"name":"a","awsElasticBlockStore":{"volumeID":"v","partition":300}},{"name":"b",
           "flexVolume":{"driver":"a/b","options":{"kubernetes.io/x":"y","z":"1"}}},{"name":"c",
           "azureDisk":{"diskName":"d","diskURI":"u"}}]})",
       {"spec.volumes[0].awsElasticBlockStore.partition: Invalid value: 300: must be between 1 and "
        "255, inclusive",
        "spec.volumes[1].flexVolume.options[kubernetes.io/x]: Invalid value: \"kubernetes.io/x\": "
        "kubernetes.io and k8s.io namespaces are reserved",
        "spec.volumes[2].azureDisk.diskURI: Unsupported value: \"u\": supported values: "
        "\"https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd\""}},
  });
}

TEST(PodParts, WindowsOptions) {
  const auto complaint = [](const char* user) {
    Json spec = Json::parse(R"({"containers":[{"name":"c","image":"i:1"}]})");
    spec["securityContext"]["windowsOptions"]["runAsUserName"] = user;
    const Texts problems = Problems("Pod", Arrive("Pod", Json{{"spec", spec}}.dump()));
    return problems.empty() ? "" : problems[0].substr(problems[0].rfind(": ") + 2);
  };
  for (const char* user :
       {"ContainerUser", R"(NT AUTHORITY\NETWORK SERVICE)", R"(example.com\a)"}) {
    EXPECT_EQ(complaint(user), "") << user;
  }
  const struct {
    const char* user;
    const char* complaint;
  } kCases[] = {
      {"", "runAsUserName cannot be an empty string"},
      {"a\tb", "runAsUserName cannot contain control characters"},
      {R"(a\b\c)", "runAsUserName cannot contain more than one backslash"},
      {R"(.a\b)", "runAsUserName's Domain doesn't match the NetBios nor the DNS format"},
      {R"(a\)", "runAsUserName's User cannot be empty"},
      {". .", "runAsUserName's User cannot contain only periods or spaces"},
  };
  for (const auto& test : kCases) EXPECT_EQ(complaint(test.user), test.complaint) << test.user;
}

TEST(PodParts, Security) {
  CheckParts({
      {R"({"securityContext":{"runAsUser":1000,"fsGroup":2000,"sysctls":[{"name":"net.core.somaxconn",
           "value":"1"}],"seccompProfile":{"type":"RuntimeDefault"}}})",
       {}},
      {R"({"securityContext":{"runAsUser":-1}})",
       {"spec.securityContext.runAsUser: Invalid value: -1: must be between 0 and 2147483647, "
        "inclusive"}},
      {R"({"securityContext":{"seccompProfile":{"type":"Localhost"}}})",
       {"spec.securityContext.seccompProfile.localhostProfile: Required value: must be set when "
        "seccomp type is Localhost"}},
      {R"({"hostNetwork":true,"securityContext":{"sysctls":[{"name":"net.ipv4.tcp_syncookies",
           "value":"1"}]}})",
       {"spec.securityContext.sysctls[0].name: Invalid value: \"net.ipv4.tcp_syncookies\": may not "
        "be specified when 'hostNetwork' is true"}},
      {R"({"securityContext":{"sysctls":[{"name":"Net..x","value":"1"}]}})",
       {"spec.securityContext.sysctls[0].name: Invalid value: \"Net..x\": must have at most 253 "
        "characters and match regex "
        "^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$"}},
      {R"({"os":{"name":"linux"},"securityContext":{"windowsOptions":{"hostProcess":false}}})",
       {"spec.securityContext.windowsOptions: Forbidden: windows options cannot be set for a linux "
        "pod"}},
      {R"({"hostUsers":false,"hostPID":true})",
       {"spec.HostPID: Forbidden: when `hostUsers` is false"}},
  });
}

TEST(PodParts, Placement) {
  CheckParts({
      {R"({"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":
           {"nodeSelectorTerms":[{"matchExpressions":[{"key":"zone","operator":"In"},
           {"key":"disk","operator":"Is"}]}]}}}})",
       {"spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution."
        "nodeSelectorTerms[0].matchExpressions[0].values: Required value: must be specified when "
        "`operator` is 'In' or 'NotIn'",
        "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution."
        "nodeSelectorTerms[0].matchExpressions[1].operator: Invalid value: \"Is\": not a valid "
        "selector operator"}},
      {R"({"affinity":{"podAntiAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":
           [{"weight":0,"podAffinityTerm":{"labelSelector":{"matchLabels":{"a":"b"}}}}]}}})",
       {"spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].weight: "
        "Invalid value: 0: must be in the range 1-100",
        "spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[0]."
        "podAffinityTerm.topologyKey: Required value: can not be empty"}},
      {R"({"tolerations":[{"key":"a","value":"b c"},{"key":"a","value":"b"}]})",
       {"spec.tolerations[0].operator: Invalid value: \"b c\": a valid label must be an empty "
        "string "
        "or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an "
        "alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for "
        "validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"}},
      {R"({"topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"zone","minDomains":2,
           "whenUnsatisfiable":"ScheduleAnyway"}]})",
       {"spec.topologySpreadConstraints[0].minDomains: Invalid value: 2: can only use minDomains "
        "if "
        "whenUnsatisfiable=DoNotSchedule, not ScheduleAnyway"}},
      {R"({"schedulingGates":[{"name":"a.b/c"},{"name":"a.b/c"}]})",
       {"spec.schedulingGates[1]: Duplicate value: \"a.b/c\""}},
      {R"({"nodeName":"n","schedulingGates":[{"name":"a.b/c"}]})",
       {"spec.nodeName: Forbidden: cannot be set until all schedulingGates have been cleared"}},
      {R"({"dnsPolicy":"None"})",
       {"spec.dnsConfig: Required value: must provide `dnsConfig` when `dnsPolicy` is None"}},
      {R"({"dnsConfig":{"nameservers":["1.1.1.1"],"searches":["_srv.example.com.","."]}})", {}},
      {R"({"hostnameOverride":"db.example.com"})", {}},
      {R"({"hostnameOverride":"db","hostNetwork":true})",
       {"spec.hostnameOverride: Forbidden: may not be specified when hostNetwork is true"}},
      {R"({"hostname":"a.b"})", {"spec.hostname: Invalid value: \"a.b\": must not contain dots"}},
      {R"({"ephemeralContainers":[{"name":"e","image":"i"}]})",
       {"spec.ephemeralContainers: Forbidden: cannot be set on create"}},
  });
}

TEST(PodParts, Containers) {
  CheckParts({
      {R"({"containers":[{"name":"c","image":"i","env":[{"name":"A","valueFrom":{"fieldRef":
           {"fieldPath":"metadata.labels['app']"}}},{"name":"B","valueFrom":{"resourceFieldRef":
           {"resource":"limits.cpu","divisor":"1m"}}}],"envFrom":[{"secretRef":{"name":"s"}}]}]})",
       {}},
      {R"({"containers":[{"name":"c","image":"i","env":[{"name":"A","value":"x","valueFrom":
           {"secretKeyRef":{"name":"s","key":"k"}}}]}]})",
       {"spec.containers[0].env[0].valueFrom: Invalid value: \"\": may not be specified when "
        "`value` is not empty"}},
      {R"({"containers":[{"name":"c","image":"i","securityContext":{"privileged":true,
           "allowPrivilegeEscalation":false}}]})",
       {"spec.containers[0].securityContext: Invalid value: "
        "{\"allowPrivilegeEscalation\":false,\"privileged\":true}: cannot set "
        "`allowPrivilegeEscalation` to false and `privileged` to true"}},
      {R"({"initContainers":[{"name":"s","image":"i","restartPolicy":"Always",
           "readinessProbe":{"httpGet":{"port":80}}}]})",
       {}},
      {R"({"initContainers":[{"name":"s","image":"i","readinessProbe":{"httpGet":{"port":80}}}]})",
       {"spec.initContainers[0].readinessProbe: Forbidden: may not be set for init containers "
        "without restartPolicy=Always"}},
  });
}

TEST(PodParts, VariablesOutOfFiles) {
  CheckParts({
      {R"({"volumes":[{"name":"v","emptyDir":{}}],"containers":[{"name":"c","image":"i","env":[
           {"name":"A","valueFrom":{"fileKeyRef":{"volumeName":"v","path":"a/b","key":"K"}}}]}]})",
       {}},
      {R"({"volumes":[{"name":"v","configMap":{"name":"m"}}],"containers":[{"name":"c","image":"i",
           "env":[{"name":"A","valueFrom":{"fileKeyRef":{"volumeName":"v","path":"../b",
           "key":"a=b"}}}]}]})",
       {"spec.containers[0].env[0].valueFrom.fileKeyRef.key: Invalid value: \"a=b\": a valid "
        "environment variable name must consist only of printable ASCII characters other than '='",
        "spec.containers[0].env[0].valueFrom.fileKeyRef.path: Invalid value: \"../b\": must not "
        "contain '..'",
        "spec.containers[0].env[0].valueFrom.fileKeyRef.volumeName: Invalid value: \"v\": "
        "referenced volume must be of type emptyDir"}},
  });
}

TEST(PodParts, RestartsOfOneContainer) {
  CheckParts({
      {R"({"containers":[{"name":"c","image":"i","restartPolicy":"Never","restartPolicyRules":[
           {"action":"Restart","exitCodes":{"operator":"In","values":[42]}}]}],
           "initContainers":[{"name":"a","image":"i","restartPolicy":"OnFailure"},
           {"name":"b","image":"i","restartPolicy":"Always"}]})",
       {}},
      {R"({"containers":[{"name":"c","image":"i","restartPolicyRules":[
           {"action":"Restart","exitCodes":{"operator":"In","values":[42]}}]}]})",
       {"spec.containers[0].restartPolicy: Required value: must specify restartPolicy when restart "
        "rules are used"}},
      {R"({"containers":[{"name":"c","image":"i","restartPolicy":"Often","restartPolicyRules":[
           {"action":"Rest"},{"action":"Restart","exitCodes":{"operator":"At"}}]}]})",
       {"spec.containers[0].restartPolicy: Unsupported value: \"Often\": supported values: "
        "\"Always\", \"Never\", \"OnFailure\"",
        "spec.containers[0].restartPolicyRules[0].action: Unsupported value: \"Rest\": supported "
        "values: \"Restart\", \"RestartAllContainers\"",
        "spec.containers[0].restartPolicyRules[0].exitCodes: Required value: must be specified",
        "spec.containers[0].restartPolicyRules[1].exitCodes.operator: Unsupported value: \"At\": "
        "supported values: \"In\", \"NotIn\""}},
      {R"({"initContainers":[{"name":"a","image":"i","restartPolicy":"Always","restartPolicyRules":[
           {"action":"Restart","exitCodes":{"operator":"In","values":[1]}}]}]})",
       {}},
  });
}

TEST(PodParts, ResourcesOfAllContainersTogether) {
  CheckParts({
      {R"({"resources":{"limits":{"cpu":"2","memory":"1Gi"},"requests":{"cpu":"1"}},
           "containers":[{"name":"c","image":"i","resources":{"requests":{"cpu":"500m"}}},
           {"name":"d","image":"i","resources":{"requests":{"cpu":"500m"}}}]})",
       {}},
      {R"({"resources":{"requests":{"cpu":"1"}},"containers":[
           {"name":"c","image":"i","resources":{"requests":{"cpu":"600m"}}}],"initContainers":[
           {"name":"s","image":"i","restartPolicy":"Always","resources":{"requests":{"cpu":"500m"}}}
           ]})",
       {"spec.resources.requests[cpu]: Invalid value: \"1\": must be greater than or equal to "
        "aggregate container requests of 1100m"}},
      {R"({"resources":{"limits":{"a.b/c":"1","memory":"1Gi"}},"containers":[
           {"name":"c","image":"i","resources":{"limits":{"memory":"2Gi"},"requests":{"memory":"1"}}}
           ]})",
       {"spec.resources.limits[a.b/c]: Unsupported value: \"a.b/c\": supported values: \"cpu\", "
        "\"hugepages-\", \"memory\"",
        "spec.resources.containers[0][memory].limits: Invalid value: \"2Gi\": must be less than or "
        "equal to pod limits of 1Gi"}},
      {R"({"containers":[{"name":"c","image":"i","resources":{"limits":{"cpu":"1",
           "hugepages-2Mi":"3Mi"}}}]})",
       {"spec.containers[0].resources.limits[hugepages-2Mi]: Invalid value: \"3Mi\": 3Mi is not "
        "positive integer multiple of hugepages-2Mi",
        "spec.containers[0].resources.requests[hugepages-2Mi]: Invalid value: \"3Mi\": 3Mi is not "
        "positive integer multiple of hugepages-2Mi"}},
  });
}

TEST(PodParts, ClaimsOfStatefulSets) {
  const auto problems = [](const char* claim) {
    Json sent = Json::parse(R"({"metadata":{"name":"w"},"spec":{
      "selector":{"matchLabels":{"app":"a"}},"template":{"metadata":{"labels":{"app":"a"}},
      "spec":{"containers":[{"name":"c","image":"i:1",
        "volumeMounts":[{"name":"data","mountPath":"/d"}]}]}}}})");
    sent["spec"]["volumeClaimTemplates"].push_back(
        {{"metadata", {{"name", "data"}}}, {"spec", Json::parse(claim)}});
    return Problems("StatefulSet", Arrive("StatefulSet", sent.dump()));
  };
  EXPECT_EQ(problems(R"({"accessModes":["ReadWriteOnce"],
                         "resources":{"requests":{"storage":"1Gi"}}})"),
            Texts{});
  EXPECT_EQ(problems(R"({"accessModes":["Sometimes"],"resources":{"requests":{"storage":"0"}}})"),
            (Texts{"spec.volumeClaimTemplates[0].spec.accessModes: Unsupported value: "
                   "\"Sometimes\": supported values: \"ReadOnlyMany\", \"ReadWriteMany\", "
                   "\"ReadWriteOnce\", \"ReadWriteOncePod\"",
                   "spec.volumeClaimTemplates[0].spec.resources[storage]: Invalid value: \"0\": "
                   "must be greater than zero"}));
}

}  // namespace
}  // namespace pintle::model
