// WriteFilter: a policy that may reject writes while the store is nearly full, by what their keys
// and values mean. The member knows none of that meaning; server/etcd/kubernetes has the filter for
// Kubernetes' objects (docs/decisions/0045-full-store.md).
//
// A filter acts before a request is proposed, so members cannot differ in an entry's outcome. What
// all members must agree on, it keeps in the SpaceRecord.
//
// Owner: SpaceSharing. Threads: as each method says.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "kv/store.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/proposals.h"
#include "server/replica/local_member.h"
#include "server/replica/space/space_record.h"
#include "server/replica/space/write_puts.h"
#include "server/replica/space_report.h"

namespace pintle::server::replica {

// All of these outlive the filter.
struct WriteFilterDependencies {
  // 0: there is none. The filter then gets no Loading or Loaded, but still ticks, because as the
  // leader it has to lift what an earlier one has blocked.
  int64_t quota_bytes = 0;
  const kv::Store& store;
  const Cluster& cluster;
  const Proposals& proposals;
  SpaceRecord& record;
};

class WriteFilter {
 public:
  // A put or a transaction.
  struct Write {
    const kv::ReadView& view;
    const kv::auth::Caller& caller;
    const kv::Command& command;
    const WritePuts& puts;
    std::optional<bool> is_terminating;  // as in LocalMember::ProposeEncrypted
  };

  virtual ~WriteFilter() = default;

  // Apply thread. When the store gets another content, Loading is called for each of its keys, and
  // then Loaded. From then on, Resized reports each change in the bytes that a key takes.
  virtual void Loading(const kv::KeySize& size) = 0;
  virtual void Loaded(const kv::ReadView& view) = 0;
  virtual void Resized(std::string_view key, int64_t added_bytes) = 0;
  virtual void AfterBatch() = 0;

  // Main loop.
  virtual void Tick(absl::Time now) = 0;

  // Any thread. False: Admit would pass any request of that size, which therefore need not be
  // decoded. It is called for every request, so it may cost only a few loads.
  virtual bool Concerns(size_t request_bytes) const = 0;
  // Any thread. RESOURCE_EXHAUSTED, or OK. It may wrap `done`, to learn when the write has ended.
  virtual absl::Status Admit(const Write& write, LocalMember::ProposeDone& done) = 0;
  // Any thread. All but the budgets.
  virtual SpaceReport Report() const = 0;
};

}  // namespace pintle::server::replica
