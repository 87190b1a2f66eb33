// Finds the member that runs on this machine, and reads its settings from /proc. That shows what
// etcd was really started with, whether by systemd, the kubelet or anything else.
//
// Needs root, or etcd's user and the right to trace it.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/config/config.h"
#include "server/migration/descriptor.h"

namespace pintle::server::migration {

struct MemberProcess {
  // Prefers etcd to Pintle. `data_dir` chooses among several; it may be empty.
  static absl::StatusOr<MemberProcess> Find(const std::string& data_dir);

  // Its flags, variables and configuration file, as Pintle reads them.
  absl::StatusOr<Config> ReadConfig(const ApiServerFlags* api_server = nullptr) const;
  // Where this process finds a file that the member calls `path`. Empty stays empty.
  std::string Resolve(const std::string& path) const;
  std::string Program() const;
  std::string Cgroup() const;
  // Duplicates of its listening TCP sockets.
  absl::StatusOr<std::vector<Descriptor>> ListeningSockets() const;
  bool IsRunning() const;
  absl::Status Kill() const;

  pid_t pid = 0;
  bool is_etcd = false;
  std::string data_dir;  // absolute, as the member sees it
  Descriptor handle;     // a pidfd, which a new process with the same pid does not match
  Descriptor directory;  // the data directory
};

}  // namespace pintle::server::migration
