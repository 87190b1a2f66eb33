// StandbyLink: a command's side of the preparation, up to a standby that follows etcd and has shown
// that it can serve. `pintle migrate` and `pintle migrate check` both use it. Blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "server/cli/client/client.h"
#include "server/cli/host/member_process.h"
#include "server/storage/file_system.h"

namespace pintle::server::cli {

inline constexpr absl::Duration kStandbyPoll = absl::Milliseconds(20);

class StandbyLink {
 public:
  // `directory`: the standby's target. A quiet link prints only progress bars.
  StandbyLink(const MemberProcess& etcd, std::string directory, bool is_quiet)
      : etcd_(etcd), directory_(std::move(directory)), is_quiet_(is_quiet) {}

  const std::string& directory() const { return directory_; }

  // Before the standby starts.
  absl::Status MakeDirectory();
  // For the rules by which etcd's entries are applied.
  absl::Status NoteVersion(Client& etcd);
  // `name`: relative to the directory. Pintle runs as etcd's user.
  absl::Status GiveToStandby(const char* name) const;

  // Waits for its start.
  absl::StatusOr<nlohmann::json> Status();
  // Gives it a snapshot, unless it has one, and waits until it follows the WAL.
  absl::Status Convert(Client& etcd);
  // Returns its revision.
  absl::StatusOr<int64_t> WaitUntilFollowing();
  absl::Status ProveConnections(const Client& etcd);
  // Whether it would serve in etcd's network namespace. True if that cannot be told.
  bool SharesNetwork(const nlohmann::json& status) const;

  // An error after a signal, or if etcd or the standby has ended.
  absl::Status CheckStillWanted() const;
  // The same, and the standby still follows.
  absl::Status CheckReady() const;

 private:
  void Tell(const std::string& text) const;
  absl::Status ProveClient(const net::Endpoint& endpoint) const;

  const MemberProcess& etcd_;
  const std::string directory_;
  const bool is_quiet_;
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
  bool has_started_ = false;
};

}  // namespace pintle::server::cli
