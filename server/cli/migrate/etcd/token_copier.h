// TokenCopier: gives the standby the simple tokens that etcd accepts.
//
// etcd keeps them in memory, so its snapshot has none. Its WAL has the logins, but only etcd knows
// which have expired, so it is asked about each. One thread.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/cli/client/client.h"
#include "server/convert/takeover/etcd_entry.h"
#include "server/convert/takeover/etcd_tail.h"
#include "server/convert/takeover/layout.h"

namespace pintle::server::cli {

class TokenCopier {
 public:
  TokenCopier(storage::FileSystem& files, takeover::Place etcd, Client& client)
      : files_(files), etcd_(std::move(etcd)), client_(client) {}

  // Must be repeated within the tokens' TTL, since no client uses them on the standby.
  absl::Status Copy();

 private:
  absl::Status ReadLogins();

  storage::FileSystem& files_;
  const takeover::Place etcd_;
  Client& client_;
  std::optional<takeover::EtcdTail> tail_;
  std::vector<takeover::Login> logins_;
};

}  // namespace pintle::server::cli
