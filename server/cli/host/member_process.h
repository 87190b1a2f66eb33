// MemberProcess: a member that runs on this machine, etcd or Pintle, as /proc shows it. That is how
// it was really started, whether by systemd, the kubelet or anything else.
//
// Needs root, or the member's user and the right to trace it.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/process/config/config.h"
#include "server/storage/descriptor.h"

namespace pintle::server::cli {

// How a member is started.
struct Launch {
  std::vector<std::string> arguments;    // the member's flags
  std::vector<std::string> environment;  // "NAME=value"; a later one overrides an earlier one
  std::string directory{};               // for relative paths; empty: this process's
  std::string user{};                    // empty: unknown
};

// Drops the program, and `member run`, from a command line.
std::vector<std::string> FlagsOfCommand(std::vector<std::string> command);
// Empty: it names none.
std::string ConfigFileIn(Launch launch);

struct MemberProcess {
  // One for each data directory: etcd, if a standby runs beside it.
  static std::vector<MemberProcess> All();
  // `data_dir` chooses among several; it may be empty.
  static absl::StatusOr<MemberProcess> Find(const std::string& data_dir);

  // With the paths at which this process finds the configuration file and the keyring.
  absl::StatusOr<Launch> ReadLaunch() const;
  // As Pintle reads it, with the member's own paths.
  absl::StatusOr<Config> ReadConfig(const ApiServerFlags* api_server = nullptr) const;
  // `data_dir` follows from the path of the member's lock, which can be read in two ways: the lock
  // of /var/lib/pintle is also that of a migrated member in /var/lib. `configured`, which need not
  // be the member's directory at all, decides between the two.
  std::string DataDirGiven(const std::string& configured) const;
  // Where this process finds a file that the member calls `path`. It leads through /proc only if
  // the file is elsewhere in the member's container. Empty stays empty.
  std::string Resolve(const std::string& path) const;
  // For a mount that may hang: it does not touch one that both processes have. `path` is not empty.
  std::string ResolveOnMount(const std::string& path) const;
  std::string Program() const;
  std::string Cgroup() const;
  // Duplicates of its listening TCP sockets.
  absl::StatusOr<std::vector<storage::Descriptor>> ListeningSockets() const;
  bool IsRunning() const;
  absl::Status Kill() const;

  pid_t pid = 0;
  bool is_etcd = false;
  std::string data_dir;           // absolute, as the member sees it
  storage::Descriptor handle;     // a pidfd, which a new process with the same pid does not match
  storage::Descriptor directory;  // the data directory
};

bool IsSameFile(const std::string& a, const std::string& b);

}  // namespace pintle::server::cli
