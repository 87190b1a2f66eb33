#include "server/kube/controlplane/quota_keeper.h"

#include <optional>
#include <string>
#include <utility>

#include "server/kube/admission/quota_count.h"
#include "server/kube/admission/quotas.h"

namespace pintle::server::kube {
namespace {

// The NAMESPACE/NAME of the keys under `prefix` that were written after a revision.
std::vector<ObjectKey> QuotasUnder(const kv::ReadView& view, std::string_view prefix,
                                   int64_t after) {
  const absl::StatusOr<kv::RangeResult> found =
      view.Range({.range = {std::string(prefix) + "/", std::string(prefix) + "0"},
                  .keys_only = true,
                  .min_mod_revision = after + 1});
  std::vector<ObjectKey> quotas;
  if (!found.ok()) return quotas;
  for (const kv::EncodedKeyValue& each : found->kvs) {
    kv::KeyValueView pair;
    if (!kv::ParseKeyValue(*each, pair)) continue;
    const std::string_view path = pair.key.substr(prefix.size() + 1);
    const size_t slash = path.find('/');
    if (slash != std::string_view::npos)
      quotas.push_back({std::string(path.substr(0, slash)), std::string(path.substr(slash + 1))});
  }
  return quotas;
}

}  // namespace

void QuotaKeeper::Start(net::Executor& executor) {
  executor_ = &executor;
  executor.Post([this] { ScheduleRound(); });
}

void QuotaKeeper::ScheduleRound() {
  timer_ = executor_->After(kInterval, [this] { RunRound(); });
}

void QuotaKeeper::RunRound() {
  ScheduleRound();
  const auto view = member_.ServedView(replica::Access::kObjects);
  if (!view.ok() || !round_.expired()) return;
  const bool recount = rounds_++ % kRoundsPerRecount == 0;
  const auto round = std::make_shared<const bool>();
  round_ = round;
  CountNext(recount ? QuotasUnder(**view, QuotaResource().storage_prefix, 0) : Unfinished(**view),
            round);
}

std::vector<ObjectKey> QuotaKeeper::Unfinished(const kv::ReadView& view) {
  std::vector<ObjectKey> quotas = QuotasUnder(view, kRecountPrefix, 0);
  for (ObjectKey& key : QuotasUnder(view, QuotaResource().storage_prefix, counted_up_to_)) {
    const Result<std::optional<Stored>> quota = ReadObject(view, QuotaResource(), key);
    if (quota.ok() && *quota && !HasCount((*quota)->object)) quotas.push_back(std::move(key));
  }
  if (quotas.empty()) counted_up_to_ = view.revision();
  return quotas;
}

void QuotaKeeper::CountNext(std::vector<ObjectKey> quotas, std::shared_ptr<const bool> round) {
  if (quotas.empty()) return;
  ObjectKey next = std::move(quotas.back());
  quotas.pop_back();
  CountQuota(member_, kinds_, *executor_, std::move(next),
             [this, quotas = std::move(quotas), round = std::move(round)]() mutable {
               executor_->Post([this, quotas = std::move(quotas), round]() mutable {
                 CountNext(std::move(quotas), round);
               });
             });
}

}  // namespace pintle::server::kube
