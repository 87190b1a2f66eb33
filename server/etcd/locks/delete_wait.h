// DeleteWait: waits until a key is the oldest under its prefix: the queue behind Lock and Campaign.
// Each waits for the one right before it only, so that a release wakes one.
//
// Owner: who waits, with shared_ptr, on the outer call's thread. `done` runs once, unless
// cancelled, with the outcome or with the error of a read or of the watch. A watch that falls
// behind compaction is begun again from a new read.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "server/etcd/locks/inner_client.h"

namespace pintle::server::etcd {

class DeleteWait : public std::enable_shared_from_this<DeleteWait> {
 public:
  // A key that is deleted and created again has another place in the queue.
  struct Place {
    std::string prefix;
    std::string key;
    int64_t create_revision = 0;
  };
  // The header of a read at which the key was the oldest. nullopt: it has lost its place, as when
  // its lease has ended.
  using Outcome = absl::StatusOr<std::optional<etcdserverpb::ResponseHeader>>;
  using Done = absl::AnyInvocable<void(const Outcome&)>;

  static std::shared_ptr<DeleteWait> Begin(InnerClient client, Place place, Done done);
  DeleteWait(InnerClient client, Place place, Done done);

  void Cancel();

 private:
  void Look();
  void WaitFor(const std::string& key, int64_t revision);
  void ReadOwn();
  void End(const Outcome& outcome);

  const InnerClient client_;
  const Place place_;
  Done done_;
  std::shared_ptr<LocalCall> watch_;
  bool ended_ = false;
};

}  // namespace pintle::server::etcd
