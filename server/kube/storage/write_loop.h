// WriteLoop: read, plan, write if nothing has changed meanwhile, else again.
//
// Every write of the façade is a Planner: a pure function from a view of the store to either a
// refusal, or an answer that needs no write, or a transaction guarded by the revisions that the
// plan rests on. The first attempt plans on this member's own view, which costs no round to the
// leader: guards make it safe, and only a refusal or a no-op, which guards cannot check, is planned
// again on a linearizable view. Threads: planners run on the exchange's; callbacks too.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "kv/read_view.h"
#include "net/http/http.h"
#include "server/kube/meta/status_error.h"
#include "server/kube/storage/store_txn.h"
#include "server/replica/local_member.h"

namespace pintle::server::kube {

struct WritePlan {
  StoreTxn txn;          // empty: nothing to write, `object` is the answer already
  int64_t revision = 0;  // of the write, once it is done
  Json object;           // what is answered; gets that as its resourceVersion
  bool sets_resource_version = true;
  int http_status = 200;
  std::vector<std::string> warnings{};  // of what was written, and was not refused
};

using Planner = std::function<Result<WritePlan>(const kv::ReadView& view)>;
using Written = absl::AnyInvocable<void(Result<WritePlan> outcome)>;

// A write that names no resourceVersion is planned anew when another came first, as upstream's
// GuaranteedUpdate does; this only ends what would never end.
inline constexpr int kMostConflicts = 1000;

struct HookStage;

struct WriteOptions {
  bool dry_run = false;                // plan only
  int max_conflicts = kMostConflicts;  // then 409
  std::shared_ptr<HookStage> hooks{};  // of a write that webhooks have a say in (webhooks/)
};

// `done` is called once on the exchange's thread; not at all when its loop has stopped.
void RunWrite(replica::LocalMember& member, std::shared_ptr<net::HttpExchange> exchange,
              WriteOptions options, Planner planner, Written done);

// Writes one plan. Nothing: a guard broke, and it has to be planned again.
void ProposePlan(replica::LocalMember& member, std::shared_ptr<net::HttpExchange> exchange,
                 WritePlan plan, absl::AnyInvocable<void(Result<std::optional<WritePlan>>)> done);

}  // namespace pintle::server::kube
