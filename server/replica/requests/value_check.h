// ValueCheck: keeps a request out of the log if its outcome needs a record that is unreadable here.
// Apply would have to wait for that record, and without another copy it would wait for ever.
//
// Such a request is held for a moment if a peer may repair the record, and then fails with
// DATA_LOSS.
//
// Threads: any. Large reads run on the snapshot thread. Bound: max_pending_requests and
// kMaxWaitingBytes.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "kv/store.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/thread_role.h"

namespace pintle::server::replica {

// Whether the request has a value compare or ignore_value. True if in doubt.
bool MayNeedValues(RequestKind kind, std::string_view body);

class ValueCheck {
 public:
  static constexpr size_t kMaxWaitingBytes = size_t{256} << 20;

  struct Dependencies {
    const MemberOptions& options;
    const Clock& clock;
    const kv::Store& store;
    const Cluster& cluster;
    LogProposer& proposer;
    SnapshotMailbox& snapshot_mailbox;
  };
  explicit ValueCheck(const Dependencies& dependencies) : deps_(dependencies) {}

  bool Concerns(RequestKind kind, std::string_view body) const {
    return MayNeedValues(kind, body) || deps_.store.has_unknown_keys();
  }
  void CheckAndSubmit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                      LocalMember::ProposeDone done);
  // Checks the waiting requests again.
  void Tick();
  // The member's threads have ended.
  void FailAll();

 private:
  struct Request {
    kv::auth::Caller caller;
    RequestKind kind;
    std::string body;
    absl::Time deadline;
    LocalMember::ProposeDone done;
  };

  absl::Status Check(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                     uint64_t max_bytes) const;
  void Hold(Request request);
  std::vector<Request> TakeWaiting();
  void CheckWaiting();

  const Dependencies deps_;
  TaskSlot task_;
  base::Mutex mutex_;
  std::vector<Request> waiting_ ABSL_GUARDED_BY(mutex_);
  size_t waiting_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  bool stopped_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace pintle::server::replica
