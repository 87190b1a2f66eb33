// Pintle gets a copy of etcd's manifest under another name, since the kubelet runs only one pod of
// a name at a time. The labels and annotations stay, by which kubeadm finds the members.
#include <filesystem>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/kube/document/path.h"
#include "server/kube/request/config_object.h"
#include "server/kube/request/yaml_text.h"
#include "server/migration/service.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/log_place.h"
#include "server/takeover/layout.h"

namespace pintle::server::migration {
namespace {

using kube::Json;

// The kubelet rejects a pod whose host ports another pod declares, so probes need numbers.
void RemovePorts(Json& container) {
  const Json ports = At(container, {"ports"});
  container.erase("ports");
  for (const char* probe : {"startupProbe", "livenessProbe", "readinessProbe"}) {
    for (const char* kind : {"httpGet", "tcpSocket"}) {
      for (const Json& port : ports) {
        if (port.contains("name") && At(container, {probe, kind, "port"}) == At(port, {"name"}))
          container[probe][kind]["port"] = At(port, {"containerPort"});
      }
    }
  }
}

class Pod final : public Service {
 public:
  Pod(std::string manifest, std::string image)
      : manifest_(std::move(manifest)), image_(std::move(image)) {}

  std::string name() const override { return manifest_; }
  std::string Plan() const override {
    return absl::StrCat("the kubelet will run Pintle from ", PintleManifest(), ", a copy of ",
                        manifest_);
  }
  absl::Status Check(const MemberProcess&) const override { return ManifestText().status(); }

  absl::Status StartPintle(const MemberProcess&) override {
    PINTLE_ASSIGN_OR_RETURN(const std::string text, ManifestText());
    return WriteManifest(PintleManifest(), text);
  }

  absl::Status RetireEtcd() override {
    return takeover::MoveIfPresent(*files_, manifest_,
                                   storage::ParentOf(storage::ParentOf(manifest_)) + "/etcd.yaml");
  }

  absl::Status RemovePintle() override {
    return files_->Exists(PintleManifest()) ? files_->Remove(PintleManifest()) : absl::OkStatus();
  }

 private:
  std::string PintleManifest() const { return storage::ParentOf(manifest_) + "/pintle.yaml"; }

  absl::StatusOr<std::string> ManifestText() const {
    if (image_.empty())
      return absl::FailedPreconditionError(
          "etcd runs as a static pod: name Pintle's image with --image");
    PINTLE_ASSIGN_OR_RETURN(Json pod, kube::ReadConfigDocument(manifest_));
    const Json& containers = At(pod, {"spec", "containers"});
    if (!containers.is_array() || containers.size() != 1 || !At(pod, {"metadata"}).is_object())
      return absl::FailedPreconditionError(manifest_ + " is not a pod with one container");
    pod["metadata"]["name"] = "pintle";
    Json& container = pod["spec"]["containers"][0];
    container["image"] = image_;
    RemovePorts(container);
    return kube::WriteYaml(pod);
  }

  const std::string manifest_;
  const std::string image_;
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
};

}  // namespace

// The kubelet ignores names that begin with a dot, but not a temporary file's suffix.
absl::Status WriteManifest(const std::string& path, const std::string& text) {
  const auto files = storage::MakePosixFileSystem();
  const std::string hidden = storage::ParentOf(path) + "/.pintle.yaml";
  PINTLE_RETURN_IF_ERROR(storage::WriteDurably(*files, hidden, text));
  return takeover::MoveIfPresent(*files, hidden, path);
}

std::string StaticPodOf(const MemberProcess& process) {
  std::error_code ignored;
  const bool in_pod = absl::StrContains(process.Cgroup(), "kubepods");
  return in_pod && std::filesystem::exists(kKubeadmManifest, ignored) ? kKubeadmManifest : "";
}

std::unique_ptr<Service> StaticPod(std::string manifest, std::string image) {
  return std::make_unique<Pod>(std::move(manifest), std::move(image));
}

}  // namespace pintle::server::migration
