#include "server/process/startup/grown_marker.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/hash64.h"
#include "base/log.h"
#include "server/process/config/keyring_config.h"
#include "server/process/keyring/keyring.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/log_place.h"

namespace pintle::server {
namespace {

std::vector<std::string> GrownMarkerPaths(const Config& config) {
  const std::string data_dir = storage::AbsolutePath(config.data_dir);
  std::vector<std::string> paths;
  if (!config.keyring.empty()) paths.push_back(GrownMarkerPath(config));
  paths.push_back(data_dir + ".grown");
  const char* const listed = std::getenv("STATE_DIRECTORY");
  std::vector<std::string> directories =
      absl::StrSplit(listed == nullptr ? "" : listed, ':', absl::SkipEmpty());
  // Under kubeadm, this is the container's only other volume.
  if (const std::string& key = config.peer_tls.key_file; !key.empty())
    directories.push_back(storage::ParentOf(storage::AbsolutePath(key)));
  for (const std::string& directory : directories) {
    // Several members may share the directory.
    if (!(storage::AbsolutePath(directory) + "/").starts_with(data_dir + "/"))
      paths.push_back(absl::StrFormat("%s/%016x.grown", directory, base::Hash64(data_dir, 0)));
  }
  return paths;
}

bool HasOutgrownSettings(const Config& config, const std::vector<replica::ClusterMember>& members) {
  const auto is_initial = [&](const replica::ClusterMember& member) {
    return std::ranges::any_of(config.initial_cluster, [&](const InitialMember& each) {
      return std::ranges::is_permutation(each.peer_urls, member.peer_urls);
    });
  };
  // A machine that has joined loses its own entry together with the data directory.
  return members.size() > 1 && (!config.is_listed || !std::ranges::all_of(members, is_initial));
}

bool WriteGrownMarkers(const std::vector<std::string>& paths, const std::string& text) {
  const auto files = storage::MakePosixFileSystem();
  bool has_any = false;
  for (const std::string& path : paths) {
    const bool is_current = files->ReadWhole(path).value_or("") == text;
    if (is_current || storage::WriteDurably(*files, path, text).ok()) has_any = true;
  }
  return has_any;
}

}  // namespace

std::string GrownMarkerText(const Config& config) {
  return storage::WithChecksum(
      absl::StrFormat("token %016x\n", base::Hash64(config.initial_cluster_token, 0)));
}

std::optional<std::string> FindGrownMarker(const Config& config) {
  const auto files = storage::MakePosixFileSystem();
  const bool has_token = config.initial_cluster_token != Config().initial_cluster_token;
  for (const std::string& path : GrownMarkerPaths(config)) {
    if (!files->Exists(path)) continue;
    // Release 1.3.0 wrote an empty file.
    const std::string text = files->ReadWhole(path).value_or("");
    if (!has_token || !storage::IsIntact(text) || text == GrownMarkerText(config)) return path;
  }
  return std::nullopt;
}

std::function<void(const std::vector<replica::ClusterMember>&)> GrownMarkerWriter(
    const Config& config) {
  if (config.initial_cluster_state == "existing" && config.join_peer_urls.empty()) return nullptr;
  if (!config.keyring.empty() && config.implied.peers) {
    const absl::StatusOr<keyring::Keyring> keys = keyring::ReadKeyring(config.keyring);
    if (keys.ok() && keys->is_shared()) return nullptr;
  }
  return [config, paths = GrownMarkerPaths(config),
          is_written = false](const std::vector<replica::ClusterMember>& members) mutable {
    if (is_written || !HasOutgrownSettings(config, members)) return;
    is_written = WriteGrownMarkers(paths, GrownMarkerText(config));
    if (is_written) return;
    base::LogWarning(
        "cannot record that the cluster has grown, in any of {}. If this member loses its disk, it "
        "may found another cluster: set initial-cluster-state to existing",
        absl::StrJoin(paths, ", "));
  };
}

}  // namespace pintle::server
