#include "server/kube/handlers/conversion_webhook.h"

#include <memory>
#include <string>
#include <utility>

#include "server/kube/document/path.h"
#include "server/kube/handlers/await.h"
#include "server/kube/meta/random.h"
#include "server/kube/resources/apiserver/webhook_client.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kConversionTimeout = absl::Seconds(30);

// One call of ConvertPairs. It sends the webhook what nobody else is converting, and waits for the
// rest. What fails in another request it sends itself, to get its own verdict.
class PairConversion : public std::enable_shared_from_this<PairConversion> {
 public:
  PairConversion(CallPtr call, Pairs pairs, absl::AnyInvocable<void(Result<Pairs>)> next)
      : call_(std::move(call)),
        pairs_(std::move(pairs)),
        duties_(pairs_.size()),
        memory_(call_->ticket->account()),
        next_(std::move(next)) {}

  void Start() {
    for (size_t i = 0; i < pairs_.size(); ++i) Begin(i);
    if (awaited_ > 0) {
      Await<Self>(
          call_, Wait::kOutside, [this](auto resume) { on_all_told_ = std::move(resume); },
          [](const Self& self) { self->Advance(); });
    }
    Advance();
  }

 private:
  using Self = std::shared_ptr<PairConversion>;

  const Resource& resource() const { return call_->resource(); }

  void Begin(size_t i) {
    kv::KeyValueView pair;
    if (pairs_[i] == nullptr || !kv::ParseKeyValue(*pairs_[i], pair)) return;
    if (kv::EncodedKeyValue known = call_->face.converted.Find(resource(), pair)) {
      pairs_[i] = std::move(known);
      return;
    }
    const Result<Json> object = DecodeStored(resource(), pair);
    if (!object.ok()) return;
    if (StringAt(*object, {"apiVersion"}) == resource().group_version()) return Replace(i, *object);
    memory_.Add(pair.value.size());
    duties_[i] = call_->face.converted.Begin(
        resource(), pair,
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

  void Replace(size_t i, const Json& object) {
    kv::KeyValueView pair;
    kv::ParseKeyValue(*pairs_[i], pair);
    const std::string value = EncodeConverted(object);
    pair.value = value;
    pairs_[i] = kv::ShareKeyValue(pair);
  }

  // The first call makes an object pending, and the second takes the result.
  void Convert(size_t i) {
    kv::KeyValueView pair;
    kv::ParseKeyValue(*pairs_[i], pair);
    Result<Json> object = DecodeStored(resource(), pair);
    if (!object.ok() ||
        !conversions_.Convert(resource(), *object, resource().group_version()).ok()) {
      return memory_.Add(pair.value.size() * Ticket::kDocumentFactor);
    }
    Replace(i, *object);
    if (duties_[i] != nullptr) duties_[i]->result = pairs_[i];
  }

  void Advance() {
    if (is_calling_ || next_ == nullptr) return;
    if (unsent_.empty()) {
      if (awaited_ == 0) Finish(std::move(pairs_));
      return;
    }
    for (const size_t i : unsent_) Convert(i);
    const auto called = [self = shared_from_this(),
                         sent = std::exchange(unsent_, {})](Result<Done> outcome) {
      self->is_calling_ = false;
      for (const size_t i : sent) {
        if (outcome.ok()) self->Convert(i);
        self->duties_[i].reset();
      }
      if (!outcome.ok()) return self->Finish(std::move(outcome).error());
      self->Advance();
    };
    is_calling_ = true;
    if (!conversions_.has_pending()) return called(Done{});
    CallConversionWebhooks(call_, conversions_, called);
  }

  void Finish(Result<Pairs> outcome) { std::exchange(next_, nullptr)(std::move(outcome)); }

  const CallPtr call_;
  Pairs pairs_;
  std::vector<std::unique_ptr<ConvertedObjects::Duty>> duties_;  // by pair
  std::vector<size_t> unsent_;
  size_t awaited_ = 0;
  bool is_calling_ = false;
  Conversions conversions_;
  net::Charge memory_;
  absl::AnyInvocable<void(Self)> on_all_told_;
  absl::AnyInvocable<void(Result<Pairs>)> next_;
};

}  // namespace

void CallConversionWebhooks(const CallPtr& call, Conversions& conversions,
                            absl::AnyInvocable<void(Result<Done>)> next) {
  struct Round {
    std::vector<Conversions::Batch> batches;
    size_t unanswered = 0;
    Result<Done> outcome = Done{};
    absl::AnyInvocable<void(Result<Done>)> next;
  };
  Result<std::vector<Conversions::Batch>> batches = conversions.TakePending();
  if (!batches.ok()) return next(std::move(batches).error());
  const auto round = std::make_shared<Round>();
  round->batches = *std::move(batches);
  round->unanswered = round->batches.size();
  round->next = std::move(next);
  for (const Conversions::Batch& batch : round->batches) {
    const std::string version =
        PreferredReviewVersion(At(*batch.webhook, {"conversionReviewVersions"}));
    const Json question = {{"apiVersion", "apiextensions.k8s.io/" + version},
                           {"request", {{"uid", RandomUid()}}}};
    Json review = question;
    review["kind"] = "ConversionReview";
    review["request"]["desiredAPIVersion"] = batch.api_version;
    review["request"]["objects"] = batch.objects;
    AwaitWebhook(call, Callee::Of(At(*batch.webhook, {"clientConfig"})), kConversionTimeout, review,
                 call->face.store.view(),
                 [&conversions, round, &batch, question](const absl::StatusOr<Json>& response) {
                   Result<Done> added =
                       response.ok() ? conversions.AddResponse(batch, question, *response)
                                     : ConversionFailed(batch.objects.front(),
                                                        std::string(response.status().message()));
                   if (IsOverload(response.status())) added = Overloaded();
                   if (!added.ok()) {
                     conversions.AddFailure(batch, added.error());
                     round->outcome = std::move(added);
                   }
                   if (--round->unanswered == 0) round->next(std::move(round->outcome));
                 });
  }
}

void ConvertPairs(const CallPtr& call, Pairs pairs, absl::AnyInvocable<void(Result<Pairs>)> next) {
  if (call->resource().converter == nullptr) return next(std::move(pairs));
  std::make_shared<PairConversion>(call, std::move(pairs), std::move(next))->Start();
}

}  // namespace pintle::server::kube
