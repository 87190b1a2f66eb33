#include "server/kube/handlers/conversion_webhook.h"

#include <memory>
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/apiserver/webhook_client.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"
#include "server/kube/handlers/await.h"
#include "server/kube/meta/random.h"
#include "server/kube/selection/index_set.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kConversionTimeout = absl::Seconds(30);

// One call of ConvertPairs. It sends the webhook what nobody else is converting, and waits for the
// rest. What fails in another request it sends itself, to get its own verdict.
class PairConversion : public std::enable_shared_from_this<PairConversion> {
 public:
  // kNone: not even the result of a call that is under way, which may precede a correction.
  enum class Reuse { kAny, kNone };

  PairConversion(CallPtr call, Pairs pairs, Reuse reuse,
                 absl::AnyInvocable<void(Result<Pairs>)> next)
      : call_(std::move(call)),
        reuse_(reuse),
        served_(call_->face.store, call_->resource()),
        pairs_(std::move(pairs)),
        duties_(pairs_.size()),
        memory_(call_->ticket->account()),
        next_(std::move(next)) {}

  void Start() {
    for (size_t i = 0; i < pairs_.size(); ++i) Begin(i);
    if (awaited_ > 0) {
      Await<Self>(
          call_, {Wait::kOutside, Cause::kWebhook, "for conversion"},
          [this](auto resume) { on_all_told_ = std::move(resume); },
          [](const Self& self) { self->Advance(); });
    }
    Advance();
  }

 private:
  using Self = std::shared_ptr<PairConversion>;

  const Resource& resource() const { return call_->resource(); }

  // Without decoding it, which each of many watchers would do. False: it is not known.
  bool IsInOtherVersion(const kv::KeyValueView& pair) const {
    return !resource().stored_api_version.empty() && !MembersOf(resource(), pair.value).empty();
  }

  bool NeedsWebhook(const kv::KeyValueView& pair) const {
    if (IsInOtherVersion(pair)) return true;
    const Result<Json> object = DecodeStored(resource(), pair);
    return object.ok() && StringAt(*object, {"apiVersion"}) != resource().group_version();
  }

  void Begin(size_t i) {
    if (pairs_[i] == nullptr) return;
    const kv::KeyValueView pair = PairAt(i);
    if (pair.value.empty() || IsSealed(pair.value)) return;
    if (reuse_ == Reuse::kNone && NeedsWebhook(pair)) return unsent_.push_back(i);
    std::optional<ServedPair> known = served_.Find(pair);
    if (!known && !IsInOtherVersion(pair)) {
      if (Result<ServedPair> made = served_.Of(pair, ServedObjects::Use::kSent); made.ok())
        known = *std::move(made);
    }
    if (known) {
      pairs_[i] = kv::ShareKeyValue(*known);
      return;
    }
    memory_.Add(pair.value.size());
    duties_[i] = call_->face.conversions.Begin(
        served_, pair,
        ResumeOn(call_->executor(),
                 [self = shared_from_this(), i](const auto& result) { self->OnTold(i, result); }));
    if (duties_[i] == nullptr) {
      ++awaited_;
    } else {
      unsent_.push_back(i);
      call_->ticket->SpareFromQueueingLast();
    }
  }

  void OnTold(size_t i, const kv::EncodedKeyValue& result) {
    if (result == nullptr) {
      unsent_.push_back(i);
    } else {
      pairs_[i] = result;
    }
    if (--awaited_ == 0) std::exchange(on_all_told_, nullptr)(shared_from_this());
  }

  void Advance() {
    if (!sent_.empty() || next_ == nullptr) return;
    ConversionBatch batch;
    for (const size_t i : std::exchange(unsent_, {})) {
      const Result<Json> object = DecodeStored(resource(), PairAt(i));
      if (!object.ok()) {
        duties_[i].reset();
        continue;
      }
      memory_.Add(pairs_[i]->size() * Ticket::kDocumentFactor);
      sent_.push_back(i);
      batch.push_back(std::make_shared<Conversion>(resource(), *object, Dump(*object),
                                                   resource().group_version()));
    }
    if (batch.empty()) {
      if (awaited_ == 0) Finish(std::move(pairs_));
      return;
    }
    CallConversionWebhook(call_, batch, [self = shared_from_this(), batch](Result<Done> called) {
      if (called.ok()) called = self->Take(batch);
      for (const size_t i : std::exchange(self->sent_, {})) self->duties_[i].reset();
      called.ok() ? self->Advance() : self->Finish(std::move(called).error());
    });
  }

  Result<Done> Take(const ConversionBatch& batch) {
    if (batch[0]->failure != nullptr) return *batch[0]->failure;
    auto conversion = batch.begin();
    for (const size_t i : sent_) {
      Json object = std::move((*conversion++)->object);
      resource().crd->PruneFor(resource().group_version(), object);
      const std::optional<ServedPair> cached = served_.Find(PairAt(i));
      const ServedPair converted = served_.AddConverted(PairAt(i), object);
      if (cached && cached->value != converted.value) DropCachedResults();
      pairs_[i] = kv::ShareKeyValue(converted);
      if (duties_[i] != nullptr) duties_[i]->result = pairs_[i];
    }
    return Done{};
  }

  // An index keeps the labels and fields that the webhook has returned.
  void DropCachedResults() const {
    ++served_.cache().corrections(resource().group);
    call_->face.indexes->DropOutdated([this](const Resource& indexed) {
      return indexed.converter == nullptr || indexed.group != resource().group;
    });
  }

  kv::KeyValueView PairAt(size_t i) const {
    kv::KeyValueView pair;
    kv::ParseKeyValue(*pairs_[i], pair);
    return pair;
  }

  void Finish(Result<Pairs> outcome) { std::exchange(next_, nullptr)(std::move(outcome)); }

  const CallPtr call_;
  const Reuse reuse_;
  const ServedObjects served_;
  Pairs pairs_;
  std::vector<std::unique_ptr<PendingConversions::Duty>> duties_;  // by pair
  std::vector<size_t> unsent_, sent_;
  size_t awaited_ = 0;
  net::Charge memory_;
  absl::AnyInvocable<void(Self)> on_all_told_;
  absl::AnyInvocable<void(Result<Pairs>)> next_;
};

}  // namespace

void CallConversionWebhook(const CallPtr& call, const ConversionBatch& batch,
                           absl::AnyInvocable<void(Result<Done>)> next) {
  const Json& webhook = *batch[0]->webhook;
  const std::string version = PreferredReviewVersion(At(webhook, {"conversionReviewVersions"}));
  const std::string uid = RandomUid();
  const Json question = {{"apiVersion", "apiextensions.k8s.io/" + version},
                         {"request", {{"uid", uid}}}};
  std::string review =
      StrCat(R"({"kind":"ConversionReview","apiVersion":)", Dump(question["apiVersion"]),
             R"(,"request":{"uid":")", uid, R"(","desiredAPIVersion":)",
             Dump(batch[0]->api_version), R"(,"objects":[)");
  for (const auto& each : batch) StrAppend(&review, std::exchange(each->sent_text, {}), ",");
  review.back() = ']';
  review += "}}";
  auto take = [=, next = std::move(next)](absl::StatusOr<Json> response) mutable {
    if (IsOverload(response.status())) return next(Overloaded());
    const Result<Done> taken =
        response.ok()
            ? TakeConverted(batch, question, *std::move(response))
            : ConversionFailed(batch[0]->object, std::string(response.status().message()));
    const auto failure = taken.ok() ? nullptr : std::make_shared<const StatusError>(taken.error());
    for (const auto& each : batch) each->failure = failure;
    next(Done{});
  };
  AwaitWebhook(call, "for conversion of " + StringAt(batch[0]->object, {"kind"}),
               Callee::Of(At(webhook, {"clientConfig"})), kConversionTimeout, std::move(review),
               call->face.store.view(), std::move(take));
}

void ConvertPairs(const CallPtr& call, Pairs pairs, absl::AnyInvocable<void(Result<Pairs>)> next) {
  if (call->resource().converter == nullptr) return next(std::move(pairs));
  std::make_shared<PairConversion>(call, std::move(pairs), PairConversion::Reuse::kAny,
                                   std::move(next))
      ->Start();
}

void ConvertForGet(const CallPtr& call, kv::EncodedKeyValue pair,
                   absl::AnyInvocable<void(Result<Pairs>)> next) {
  if (call->resource().converter == nullptr || !call->info.query.Get("resourceVersion").empty())
    return ConvertPairs(call, {std::move(pair)}, std::move(next));
  std::make_shared<PairConversion>(call, Pairs{std::move(pair)}, PairConversion::Reuse::kNone,
                                   std::move(next))
      ->Start();
}

}  // namespace pintle::server::kube
