#include "server/kube/controlplane/quota_keeper.h"

#include <optional>
#include <string>
#include <utility>

#include "net/io/guarded_executor.h"
#include "server/kube/admission/quota/quota_count.h"
#include "server/kube/admission/quota/quotas.h"

namespace pintle::server::kube {
namespace {

// The NAMESPACE/NAME of the keys under `prefix` that were written after a revision.
std::vector<ObjectKey> QuotasUnder(const StoreView& view, std::string_view prefix, int64_t after) {
  const Result<PairPage> found =
      ReadPairs(view, {.range = {std::string(prefix) + "/", std::string(prefix) + "0"},
                       .keys_only = true,
                       .min_mod_revision = after + 1});
  std::vector<ObjectKey> quotas;
  if (!found.ok()) return quotas;
  for (const StoredPair& pair : found->pairs) {
    const std::string_view path = pair.key.substr(prefix.size() + 1);
    const size_t slash = path.find('/');
    if (slash != std::string_view::npos)
      quotas.push_back({std::string(path.substr(0, slash)), std::string(path.substr(slash + 1))});
  }
  return quotas;
}

}  // namespace

void QuotaKeeper::Run(const RoundPtr& round) {
  const auto executor = std::make_shared<net::BackgroundExecutor>(
      worker_ == nullptr ? round->executor : *worker_, "counting quotas");
  executor->Post([this, round, executor] { Count(round, *executor); });
}

void QuotaKeeper::Count(const RoundPtr& round, net::Executor& executor) {
  const StoreView view = store_.view();
  const bool recount = rounds_++ % kRoundsPerRecount == 1;  // not while the member starts
  CountNext(recount ? QuotasUnder(view, QuotaResource().storage_prefix, 0) : Unfinished(view),
            round, executor);
}

std::vector<ObjectKey> QuotaKeeper::Unfinished(const StoreView& view) {
  std::vector<ObjectKey> quotas = QuotasUnder(view, kRecountPrefix, 0);
  for (ObjectKey& key : QuotasUnder(view, QuotaResource().storage_prefix, counted_up_to_)) {
    const Result<std::optional<Stored>> quota = ReadObject(view, QuotaResource(), key);
    if (quota.ok() ? *quota && !HasCount((*quota)->object) : quota.error().lacks_key)
      quotas.push_back(std::move(key));
  }
  if (quotas.empty()) counted_up_to_ = view.revision();
  return quotas;
}

void QuotaKeeper::CountNext(std::vector<ObjectKey> quotas, const RoundPtr& round,
                            net::Executor& executor) {
  if (quotas.empty()) return;
  ObjectKey next = std::move(quotas.back());
  quotas.pop_back();
  CountQuota(store_, kinds_, executor, std::move(next), now_,
             [this, quotas = std::move(quotas), round, &executor](const Result<Done>&) mutable {
               executor.Post([this, quotas = std::move(quotas), round, &executor]() mutable {
                 CountNext(std::move(quotas), round, executor);
               });
             });
}

}  // namespace pintle::server::kube
