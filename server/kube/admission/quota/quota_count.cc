#include "server/kube/admission/quota/quota_count.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/quantity.h"
#include "server/kube/admission/quota/quota_usage.h"
#include "server/kube/admission/quota/quotas.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/store_txn.h"

namespace pintle::server::kube {
namespace {

constexpr int kMostCounts = 20;  // of one quota, while others write it

class QuotaCount : public std::enable_shared_from_this<QuotaCount> {
 public:
  QuotaCount(Store& store, CustomKinds& kinds, net::Executor& executor, ObjectKey quota,
             std::function<absl::Time()> now, absl::AnyInvocable<void(Result<Done>)> done)
      : store_(store),
        custom_kinds_(kinds),
        executor_(executor.Share()),
        key_(std::move(quota)),
        now_(std::move(now)),
        done_(std::move(done)) {}

  void Start() {
    view_ = store_.view();
    Result<std::optional<Stored>> found = ReadObject(view_, QuotaResource(), key_);
    const Result<std::string> recount = ReadRecount(view_, recount_key_);
    if (!found.ok() || !recount.ok() || ++counts_ > kMostCounts) return done_(Done{});
    has_recount_key_ = !recount->empty();
    if (!*found) return Commit({});
    // A correction has lost to writers, which do not wait for a quota that has a count.
    if (std::exchange(correcting_, false) && *recount != kAllWait)
      return Propose({.puts = {{recount_key_, kAllWait, kv::LeaseId()}}}, /*then_count=*/true);
    quota_ = **std::move(found);
    usage_ = {view_, key_.name_space, now_()};
    used_.clear();
    for (const auto& [name, amount] : At(quota_.object, {"spec", "hard"}).items())
      used_.emplace(name, Quantity::Whole(0));
    ChooseKinds();
    MayLackKind() ? done_(*registry_->gap()) : CountKinds();
  }

 private:
  void ChooseKinds() {
    registry_ = custom_kinds_.registry();
    kinds_.clear();
    std::set<std::string_view> seen;  // a kind has several versions
    for (const Resource* row : registry_->resources()) {
      const bool matters = std::any_of(
          used_.begin(), used_.end(), [row](const auto& each) { return MayUse(*row, each.first); });
      if (matters && IsCounted(*row) && !row->storage_prefix.empty() &&
          seen.insert(row->storage_prefix).second)
        kinds_.push_back(row);
    }
    // What nothing uses has no usage, but a kind to count may yet be defined.
    std::erase_if(used_, [this](const auto& each) {
      const auto uses = [&](const Resource* row) { return MayUse(*row, each.first); };
      return !each.first.starts_with("count/") && std::ranges::none_of(kinds_, uses);
    });
  }

  bool MayLackKind() const {
    return !registry_->is_complete() && std::ranges::any_of(used_, [this](const auto& each) {
      const auto uses = [&](const Resource* row) { return MayUse(*row, each.first); };
      return each.first.starts_with("count/") && std::ranges::none_of(registry_->resources(), uses);
    });
  }

  void CountKinds() {
    while (!kinds_.empty()) {
      rest_ = CollectionRange(*kinds_.back(), key_.name_space);
      if (!CountsObjectsOnly(*kinds_.back())) return Step();
      if (!CountPlain()) return done_(Done{});
      kinds_.pop_back();
    }
    Write();
  }

  bool CountPlain() {
    const std::optional<int64_t> count = view_.Count(rest_);
    if (!count) return false;
    const Resource& row = *kinds_.back();
    if (!InScope(quota_.object, row, Json())) return true;
    for (auto& [name, amount] : used_) {
      if (MayUse(row, name)) amount += Quantity::Whole(*count);
    }
    return true;
  }

  // A few objects of a kind that uses more than its number.
  void Step() {
    const Resource& row = *kinds_.back();
    const Result<bool> page =
        VisitCounted(view_, row, rest_, [&](const Json& object) -> Result<Done> {
          if (!InScope(quota_.object, row, object)) return Done{};
          KUBE_ASSIGN_OR_RETURN(const Amounts amounts, UsageOf(row, object, usage_));
          for (const auto& [name, amount] : amounts) {
            const auto counted = used_.find(name);
            if (counted != used_.end()) counted->second += amount;
          }
          return Done{};
        });
    if (!page.ok()) return page.error().lacks_key ? done_(page.error()) : done_(Done{});
    if (!*page) kinds_.pop_back();
    executor_->Post(
        [self = shared_from_this(), more = *page] { more ? self->Step() : self->CountKinds(); });
  }

  void Write() {
    const Json status = {{"hard", At(quota_.object, {"spec", "hard"})},
                         {"used", WriteAmounts(used_)}};
    correcting_ = HasCount(quota_.object);
    if (At(quota_.object, {"status"}) == status)
      return Commit({.guards = {{StorageKey(QuotaResource(), key_), quota_.mod_revision}}});
    quota_.object["status"] = status;
    StoreTxn txn;
    correcting_ = AddRewrite(QuotaResource(), quota_, quota_.object, txn).ok() && correcting_;
    Commit(std::move(txn));
  }

  void Commit(StoreTxn txn) {
    if (has_recount_key_) txn.deletes.push_back(recount_key_);
    if (txn.empty()) return done_(Done{});
    Propose(txn, /*then_count=*/false);
  }

  // Counts again if a guard fails.
  void Propose(const StoreTxn& txn, bool then_count) {
    store_.Commit(txn, ResumeOn(*executor_, [self = shared_from_this(),
                                             then_count](const absl::StatusOr<Committed>& outcome) {
                    const bool again = outcome.ok() && (then_count || !outcome->succeeded);
                    again ? self->Start() : self->done_(Done{});
                  }));
  }

  Store& store_;
  CustomKinds& custom_kinds_;
  const std::shared_ptr<net::Executor> executor_;
  const ObjectKey key_;
  const std::function<absl::Time()> now_;
  absl::AnyInvocable<void(Result<Done>)> done_;
  const std::string recount_key_ = RecountKey(key_.name_space, key_.name);
  bool has_recount_key_ = false;
  bool correcting_ = false;  // the last write was to replace or confirm a count
  int counts_ = 0;
  StoreView view_;
  UsageContext usage_;
  Stored quota_;
  RegistryPtr registry_;
  std::vector<const Resource*> kinds_;  // still to be counted
  kv::KeyRange rest_;                   // of the last one
  Amounts used_;
};

}  // namespace

void CountQuota(Store& store, CustomKinds& kinds, net::Executor& executor, ObjectKey quota,
                const std::function<absl::Time()>& now,
                absl::AnyInvocable<void(Result<Done>)> done) {
  std::make_shared<QuotaCount>(store, kinds, executor, std::move(quota), now, std::move(done))
      ->Start();
}

}  // namespace pintle::server::kube
