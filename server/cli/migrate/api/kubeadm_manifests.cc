#include "server/cli/migrate/api/kubeadm_manifests.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/time/clock.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "object/model/codec/yaml_writer.h"
#include "object/model/document/path.h"
#include "object/times.h"
#include "server/cli/host/static_pod.h"
#include "server/convert/takeover/layout.h"
#include "server/kube/request/config_object.h"

namespace pintle::server::cli {
namespace {

using kube::Json;

constexpr char kActiveManifest[] = "/etc/kubernetes/manifests/kube-apiserver.yaml";
constexpr char kSavedManifest[] = "/etc/kubernetes/kube-apiserver.yaml";
constexpr char kFlagsFrom[] = "--api-flags-from=/etc/kubernetes/kube-apiserver.yaml";
constexpr char kVolumePrefix[] = "pintle-api-";
constexpr char kPlaceholderSince[] = "pintle.dev/replaced-at";

bool HasFile(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

absl::StatusOr<Json> ReadPod(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(Json pod, kube::ReadConfigDocument(path));
  const Json& containers = At(pod, {"spec", "containers"});
  if (!containers.is_array() || containers.size() != 1 || !At(pod, {"metadata"}).is_object() ||
      !At(containers[0], {"command"}).is_array())
    return absl::FailedPreconditionError(path + " is not a pod with one container and a command");
  return pod;
}

Json& ContainerOf(Json& pod) { return pod["spec"]["containers"][0]; }

bool ApiServerIsActive() {
  const absl::StatusOr<Json> pod = kube::ReadConfigDocument(kActiveManifest);
  return HasFile(kActiveManifest) &&
         (!pod.ok() || At(*pod, {"metadata", "annotations", kPlaceholderSince}).is_null());
}

// The same manifest would be the same pod, with a crash back-off of up to five minutes. It is
// edited as text, in kubeadm's layout, to keep the operator's comments.
std::string WithRestoreTime(std::string text) {
  const std::string annotations = "\n  annotations:\n", indent = "    ";
  const std::string key = indent + "pintle.dev/restored-at: ";
  if (const size_t old = text.find("\n" + key); old != std::string::npos)
    text.erase(old, text.find('\n', old + 1) - old);
  const size_t found = text.find(annotations + indent);
  if (found == std::string::npos || text[found + annotations.size() + indent.size()] == ' ')
    return text;
  return text.insert(found + annotations.size(), key + '"' + Rfc3339Seconds(absl::Now()) + "\"\n");
}

void EraseItems(Json& list, bool (*unwanted)(const Json&)) {
  if (list.is_array()) std::erase_if(list.get_ref<Json::array_t&>(), unwanted);
}

// A stop sends the API's clients away gradually, which can outlast the default of 30 s.
constexpr char kGraceField[] = "terminationGracePeriodSeconds";
constexpr int kGraceSeconds = 90;

void RemoveApi(Json& pod) {
  if (At(pod, {"spec", kGraceField}) == kGraceSeconds) pod["spec"].erase(kGraceField);
  EraseItems(ContainerOf(pod)["command"], [](const Json& word) { return word == kFlagsFrom; });
  for (Json* list : {&ContainerOf(pod)["volumeMounts"], &pod["spec"]["volumes"]}) {
    EraseItems(*list, [](const Json& each) {
      return StringAt(each, {"name"}).starts_with(kVolumePrefix);
    });
  }
}

// A host's directory gets the host's path, to which the member translates the flags.
void AddVolume(Json& pod, Json volume, Json mount) {
  volume["name"] = mount["name"] = kVolumePrefix + StringAt(mount, {"name"});
  if (volume.contains("hostPath")) {
    mount["mountPath"] = StringAt(volume, {"hostPath", "path"});
    mount.erase("subPath");
  }
  Json& mounts = ContainerOf(pod)["volumeMounts"];
  if (!ValuesOf(mounts, "mountPath").contains(StringAt(mount, {"mountPath"})))
    mounts.push_back(std::move(mount));
  Json& volumes = pod["spec"]["volumes"];
  if (!ValuesOf(volumes, "name").contains(StringAt(volume, {"name"})))
    volumes.push_back(std::move(volume));
}

}  // namespace

std::optional<KubeadmManifests> KubeadmManifests::Of(const MemberProcess& member) {
  return absl::StrContains(member.Cgroup(), "kubepods") ? OnThisMachine() : std::nullopt;
}

std::optional<KubeadmManifests> KubeadmManifests::OnThisMachine() {
  if (!HasFile(kActiveManifest) && !HasFile(kSavedManifest)) return std::nullopt;
  for (const char* path : {kCopiedManifest, kKubeadmManifest}) {
    if (HasFile(path)) return KubeadmManifests(path);
  }
  return std::nullopt;
}

std::string KubeadmManifests::ApiServerFile() const {
  return ApiServerIsActive() ? kActiveManifest : kSavedManifest;
}

bool KubeadmManifests::MemberServesApi() const {
  return absl::StrContains(base::ReadOrEmpty(member_), kFlagsFrom);
}

absl::Status KubeadmManifests::StopApiServer() const {
  if (!ApiServerIsActive()) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(ReadPod(kActiveManifest).status());
  PINTLE_RETURN_IF_ERROR(ReadPod(member_).status());
  return takeover::MoveIfPresent(*storage::MakePosixFileSystem(), kActiveManifest, kSavedManifest);
}

absl::Status KubeadmManifests::AddApiToMember() const {
  PINTLE_ASSIGN_OR_RETURN(Json pod, ReadPod(member_));
  PINTLE_ASSIGN_OR_RETURN(Json api_server, ReadPod(kSavedManifest));
  RemoveApi(pod);
  ContainerOf(pod)["command"].push_back(kFlagsFrom);
  kube::SetDefault(pod["spec"], kGraceField, kGraceSeconds);
  for (const Json& mount : At(ContainerOf(api_server), {"volumeMounts"})) {
    for (const Json& volume : At(api_server, {"spec", "volumes"})) {
      if (At(volume, {"name"}) == At(mount, {"name"})) AddVolume(pod, volume, mount);
    }
  }
  AddVolume(pod, {{"hostPath", {{"path", kSavedManifest}, {"type", "File"}}}},
            {{"name", "flags"}, {"readOnly", true}});
  return WriteManifest(member_, kube::WriteYaml(pod));
}

// kubeadm needs the file, and reads the machine's address and release from the pod.
absl::Status KubeadmManifests::WritePlaceholder() const {
  PINTLE_ASSIGN_OR_RETURN(Json pod, ReadPod(kSavedManifest));
  pod["metadata"]["annotations"][kPlaceholderSince] = Rfc3339Seconds(absl::Now());
  pod["spec"]["restartPolicy"] = "OnFailure";
  pod["spec"].erase("volumes");
  Json& container = ContainerOf(pod);
  container["command"] = Json::array({"kube-apiserver", "--version"});
  for (const char* field : {"args", "ports", "resources", "volumeMounts", "startupProbe",
                            "livenessProbe", "readinessProbe"})
    container.erase(field);
  return WriteManifest(kActiveManifest,
                       "# A placeholder for kubeadm. Pintle serves the API, with the flags in "
                       "../kube-apiserver.yaml.\n" +
                           kube::WriteYaml(pod));
}

absl::Status KubeadmManifests::RemoveApiFromMember() const {
  if (!MemberServesApi()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(Json pod, ReadPod(member_));
  RemoveApi(pod);
  return WriteManifest(member_, kube::WriteYaml(pod));
}

// If kubeadm has written a manifest meanwhile, that one is newer.
absl::Status KubeadmManifests::RestoreApiServer() const {
  if (ApiServerIsActive()) return absl::OkStatus();
  if (const absl::StatusOr<std::string> text = base::ReadSmallFile(kSavedManifest); text.ok())
    PINTLE_RETURN_IF_ERROR(WriteManifest(kSavedManifest, WithRestoreTime(*text)));
  return takeover::MoveIfPresent(*storage::MakePosixFileSystem(), kSavedManifest, kActiveManifest);
}

absl::Status NotKubeadm() {
  return absl::FailedPreconditionError(
      "--api-server needs kubeadm's static pods for both the member and kube-apiserver. Elsewhere, "
      "change the member's --api-flags-from yourself (docs/from-kube-apiserver.md)");
}

absl::StatusOr<KubeadmManifests> KubeadmManifestsOf(const MemberProcess& member) {
  std::optional<KubeadmManifests> manifests = KubeadmManifests::Of(member);
  if (!manifests) return NotKubeadm();
  return *std::move(manifests);
}

}  // namespace pintle::server::cli
