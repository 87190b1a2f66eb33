// In a migration, Pintle gets a copy of etcd's manifest under another name, since the kubelet runs
// only one pod of a name at a time. The labels and annotations stay, by which kubeadm finds the
// members.
#include "server/cli/host/static_pod.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "object/model/codec/yaml_writer.h"
#include "object/model/document/path.h"
#include "server/convert/takeover/layout.h"
#include "server/kube/request/config_object.h"
#include "server/process/startup/proc.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::cli {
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

absl::StatusOr<Json> ReadMemberPod(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(Json pod, kube::ReadConfigDocument(path));
  const Json& containers = At(pod, {"spec", "containers"});
  if (!containers.is_array() || containers.size() != 1 || !At(pod, {"metadata"}).is_object())
    return absl::FailedPreconditionError(path + " is not a pod with one container");
  return pod;
}

class Pod final : public Supervisor {
 public:
  explicit Pod(std::string manifest) : manifest_(std::move(manifest)) {}

  std::string name() const override { return manifest_; }

  // Its paths count as this machine's, as kubeadm mounts them.
  absl::StatusOr<Launch> ReadLaunch() const override {
    const std::string path = files_->Exists(manifest_) ? manifest_ : StoppedManifest();
    if (!files_->Exists(path)) return absl::NotFoundError("there is no " + manifest_);
    PINTLE_ASSIGN_OR_RETURN(const Json pod, ReadMemberPod(path));
    const Json& container = At(pod, {"spec", "containers"}).front();
    std::vector<std::string> command;
    if (!container.contains("command")) command.emplace_back();  // the image's
    for (const char* list : {"command", "args"}) {
      for (const Json& word : At(container, {list}))
        command.push_back(word.is_string() ? word.get<std::string>() : "");
    }
    Launch launch{.arguments = FlagsOfCommand(std::move(command)), .directory = "/"};
    for (const Json& variable : At(container, {"env"})) {
      launch.environment.push_back(
          absl::StrCat(StringAt(variable, {"name"}), "=", StringAt(variable, {"value"})));
    }
    return launch;
  }

  absl::Status Stop() override {
    return takeover::MoveIfPresent(*files_, manifest_, StoppedManifest());
  }
  absl::Status Start() override {
    if (files_->Exists(manifest_)) return absl::OkStatus();
    return takeover::MoveIfPresent(*files_, StoppedManifest(), manifest_);
  }
  std::string StartCommand() const override {
    return absl::StrCat("mv ", base::ShellWord(StoppedManifest()), " ", base::ShellWord(manifest_));
  }
  absl::Status CheckRuns() const override { return absl::OkStatus(); }  // only the kubelet knows

  std::string DescribeCopy() const override {
    return absl::StrCat("the kubelet will run Pintle from ", PintleManifest(), ", a copy of ",
                        manifest_);
  }
  absl::Status CheckCopy(const MemberProcess& etcd, const std::string& image) const override {
    PINTLE_RETURN_IF_ERROR(CheckDataDir(etcd));
    if (files_->Exists(PintleManifest()))  // of an earlier run, or of another member
      PINTLE_RETURN_IF_ERROR(Pod(PintleManifest()).CheckDataDir(etcd));
    return ManifestText(image).status();
  }

  absl::Status StartCopy(const MemberProcess& etcd, const std::string& image) override {
    PINTLE_RETURN_IF_ERROR(CheckCopy(etcd, image));
    PINTLE_ASSIGN_OR_RETURN(const std::string text, ManifestText(image));
    return WriteManifest(PintleManifest(), text);
  }

  absl::Status Retire() override { return takeover::MoveIfPresent(*files_, manifest_, Outside()); }

  absl::Status RemoveCopy() override {
    return files_->Exists(PintleManifest()) ? files_->Remove(PintleManifest()) : absl::OkStatus();
  }

 private:
  // A machine may have several members, as for Events.
  std::string PintleName() const {
    const std::string stem = std::filesystem::path(manifest_).stem();
    return stem == "etcd" ? "pintle" : "pintle-" + stem;
  }
  std::string PintleManifest() const {
    return absl::StrCat(storage::ParentOf(manifest_), "/", PintleName(), ".yaml");
  }

  // A manifest that names no directory gets it from a file, which only the pod can read.
  absl::Status CheckDataDir(const MemberProcess& etcd) const {
    PINTLE_ASSIGN_OR_RETURN(const Launch launch, ReadLaunch());
    constexpr std::string_view kFlag = "--data-dir=";
    for (const std::string& argument : launch.arguments) {
      if (!argument.starts_with(kFlag) || storage::AbsolutePath(argument.substr(kFlag.size())) ==
                                              storage::AbsolutePath(etcd.data_dir))
        continue;
      return absl::FailedPreconditionError(
          absl::StrCat(manifest_, " runs another member: it has ", argument));
    }
    return absl::OkStatus();
  }

  // The kubelet runs every file in its directory, whatever the name ends with.
  std::string Outside() const {
    return storage::ParentOf(storage::ParentOf(manifest_)) + manifest_.substr(manifest_.rfind('/'));
  }
  std::string StoppedManifest() const { return Outside() + ".stopped"; }

  absl::StatusOr<std::string> ManifestText(const std::string& image) const {
    if (image.empty())
      return absl::FailedPreconditionError(
          "etcd runs as a static pod: name Pintle's image with --image");
    PINTLE_ASSIGN_OR_RETURN(Json pod, ReadMemberPod(manifest_));
    pod["metadata"]["name"] = PintleName();
    Json& container = pod["spec"]["containers"][0];
    container["image"] = image;
    RemovePorts(container);
    return kube::WriteYaml(pod);
  }

  const std::string manifest_;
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

std::vector<std::string> CopiedManifests() {
  const std::string directory = storage::ParentOf(kCopiedManifest);
  std::vector<std::string> paths = {kCopiedManifest};  // also while it is stopped
  for (const std::string& name :
       storage::MakePosixFileSystem()->List(directory).value_or(std::vector<std::string>())) {
    if (name.starts_with("pintle-etcd")) paths.push_back(absl::StrCat(directory, "/", name));
  }
  return paths;
}

// Other pods on the machine may be members too, of a StatefulSet for example.
std::string ManifestOf(const MemberProcess& process) {
  if (!absl::StrContains(process.Cgroup(), "kubepods")) return "";
  const auto files = storage::MakePosixFileSystem();
  const std::vector<std::string> flags = FlagsOfCommand(ProcList(process.pid, "cmdline"));
  std::vector<std::string> paths = process.is_etcd ? std::vector<std::string>() : CopiedManifests();
  paths.emplace_back(kKubeadmManifest);
  for (const std::string& path : paths) {
    if (!files->Exists(path)) continue;
    const absl::StatusOr<Launch> launch = Pod(path).ReadLaunch();
    if (!launch.ok()) continue;
    const bool has_its_data =
        std::ranges::count(launch->arguments, "--data-dir=" + process.data_dir) > 0;
    if (has_its_data || (!flags.empty() && launch->arguments == flags)) return path;
  }
  return "";
}

SupervisorPtr StaticPod(const std::string& manifest) {
  return std::make_shared<Pod>(storage::AbsolutePath(manifest));
}

}  // namespace pintle::server::cli
