// WritePlan: a transaction that is guarded by the revisions it was computed from, and the object to
// respond with.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "net/http/http.h"
#include "server/kube/meta/status_error.h"
#include "server/kube/storage/store_txn.h"
#include "server/replica/local_member.h"

namespace pintle::server::kube {

struct WritePlan {
  StoreTxn txn;          // empty: nothing to write
  int64_t revision = 0;  // of the write, once it is done
  Json object;           // gets that revision as its resourceVersion
  bool sets_resource_version = true;
  int http_status = 200;
};

// `done` runs on the exchange's thread. No plan: a guard broke, and the caller must plan again.
void ProposePlan(replica::LocalMember& member, std::shared_ptr<net::HttpExchange> exchange,
                 WritePlan plan, absl::AnyInvocable<void(Result<std::optional<WritePlan>>)> done);

}  // namespace pintle::server::kube
