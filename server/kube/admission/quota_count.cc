#include "server/kube/admission/quota_count.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "object/path.h"
#include "object/quantity.h"
#include "server/kube/admission/quota_usage.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/store_txn.h"

namespace pintle::server::kube {
namespace {

constexpr int kMostCounts = 20;  // of one quota, while others write it
constexpr int64_t kObjectsAtOnce = 50;

const Resource& CountedQuotas() {
  static const Resource* const row = FindResource("", "v1", "resourcequotas");
  return *row;
}

class QuotaCount : public std::enable_shared_from_this<QuotaCount> {
 public:
  QuotaCount(replica::LocalMember& member, CustomKinds& kinds, net::Executor& executor,
             ObjectKey quota, absl::AnyInvocable<void()> done)
      : member_(member),
        custom_kinds_(kinds),
        executor_(executor.Share()),
        key_(std::move(quota)),
        done_(std::move(done)) {}

  void Start() {
    view_ = member_.view();
    Result<std::optional<Stored>> found = ReadObject(*view_, CountedQuotas(), key_);
    if (!found.ok() || !*found || counts_ == kMostCounts) return done_();
    ++counts_;
    quota_ = **std::move(found);
    used_.clear();
    for (const auto& [name, amount] : At(quota_.object, {"spec", "hard"}).items())
      used_.emplace(name, Quantity::Whole(0));
    ChooseKinds();
    CountKinds();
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
  }

  void CountKinds() {
    while (!kinds_.empty()) {
      rest_ = CollectionRange(*kinds_.back(), key_.name_space);
      if (!CountsObjectsOnly(*kinds_.back())) return Step();
      if (!CountPlain()) return done_();
      kinds_.pop_back();
    }
    Write();
  }

  bool CountPlain() {
    kv::RangeRequest wanted;
    wanted.range = rest_;
    wanted.count_only = true;
    const absl::StatusOr<kv::RangeResult> found = view_->Range(wanted);
    if (!found.ok()) return false;
    const Resource& row = *kinds_.back();
    if (!InScope(quota_.object, row, Json())) return true;
    for (auto& [name, amount] : used_) {
      if (MayUse(row, name)) amount += Quantity::Whole(found->count);
    }
    return true;
  }

  // A few objects of a kind that uses more than its number.
  void Step() {
    const Resource& row = *kinds_.back();
    kv::RangeRequest wanted;
    wanted.range = rest_;
    wanted.revision = view_->revision();
    wanted.limit = kObjectsAtOnce;
    wanted.skip_count = true;
    const absl::StatusOr<kv::RangeResult> page = view_->Range(wanted);
    if (!page.ok()) return done_();
    for (const kv::EncodedKeyValue& encoded : page->kvs) {
      kv::KeyValueView pair;
      if (!kv::ParseKeyValue(*encoded, pair)) continue;
      rest_.key.assign(pair.key);
      rest_.key.push_back('\0');
      const Result<Json> object = DecodeStoredPart(row, pair, UsageProjection(row));
      if (!object.ok() || !InScope(quota_.object, row, *object)) continue;
      for (const auto& [name, amount] : UsageOf(row, *object)) {
        const auto counted = used_.find(name);
        if (counted != used_.end()) counted->second += amount;
      }
    }
    if (!page->more) kinds_.pop_back();
    executor_->Post([self = shared_from_this(), more = page->more] {
      more ? self->Step() : self->CountKinds();
    });
  }

  void Write() {
    const Json status = {{"hard", At(quota_.object, {"spec", "hard"})},
                         {"used", WriteAmounts(used_)}};
    if (At(quota_.object, {"status"}) == status) return done_();
    quota_.object["status"] = status;
    std::string key = StorageKey(CountedQuotas(), key_);
    StoreTxn txn;
    txn.guards.push_back({key, quota_.mod_revision});
    txn.puts.push_back(
        {std::move(key), EncodeStored(CountedQuotas(), quota_.object), kv::LeaseId()});
    member_.Propose(
        replica::RequestKind::kTxn, EncodeTxn(txn),
        [self = shared_from_this()](const absl::StatusOr<replica::Applied>& applied) {
          const auto* result =
              applied.ok() ? std::get_if<kv::TxnResult>(&applied->result) : nullptr;
          const bool again = result != nullptr && !result->succeeded;
          self->executor_->Post([self, again] { again ? self->Start() : self->done_(); });
        });
  }

  replica::LocalMember& member_;
  CustomKinds& custom_kinds_;
  const std::shared_ptr<net::Executor> executor_;
  const ObjectKey key_;
  absl::AnyInvocable<void()> done_;
  int counts_ = 0;
  std::shared_ptr<const kv::ReadView> view_;
  Stored quota_;
  RegistryPtr registry_;
  std::vector<const Resource*> kinds_;  // still to be counted
  kv::KeyRange rest_;                   // of the last one
  Amounts used_;
};

}  // namespace

void CountQuota(replica::LocalMember& member, CustomKinds& kinds, net::Executor& executor,
                ObjectKey quota, absl::AnyInvocable<void()> done) {
  std::make_shared<QuotaCount>(member, kinds, executor, std::move(quota), std::move(done))->Start();
}

void QuotaKeeper::KeepUp(net::Executor& executor) {
  executor_ = &executor;
  executor.Post([this] { Wait(kFirst); });
}

void QuotaKeeper::Wait(absl::Duration time) {
  timer_ = executor_->After(time, [this] { CountAll(); });
}

void QuotaKeeper::CountAll() {
  std::vector<ObjectKey> quotas;
  if (member_.store_usable()) {
    const Resource& row = CountedQuotas();
    kv::RangeRequest wanted;
    wanted.range = CollectionRange(row, "");
    wanted.keys_only = true;
    const absl::StatusOr<kv::RangeResult> found = member_.view()->Range(wanted);
    for (const kv::EncodedKeyValue& each : found.ok() ? found->kvs : decltype(found->kvs)()) {
      kv::KeyValueView pair;
      if (!kv::ParseKeyValue(*each, pair)) continue;
      const std::string_view path = pair.key.substr(row.storage_prefix.size() + 1);
      const size_t slash = path.find('/');
      if (slash != std::string_view::npos)
        quotas.push_back({std::string(path.substr(0, slash)), std::string(path.substr(slash + 1))});
    }
  }
  CountNext(std::move(quotas));
}

// One after the other.
void QuotaKeeper::CountNext(std::vector<ObjectKey> quotas) {
  Wait(kBetween);  // at every step, so that a count that throws does not end all later rounds
  if (quotas.empty()) return;
  ObjectKey next = std::move(quotas.back());
  quotas.pop_back();
  CountQuota(member_, kinds_, *executor_, std::move(next),
             [this, quotas = std::move(quotas)]() mutable {
               executor_->Post(
                   [this, quotas = std::move(quotas)]() mutable { CountNext(std::move(quotas)); });
             });
}

}  // namespace pintle::server::kube
