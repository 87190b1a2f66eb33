#include "server/kube/handlers/conversion_webhook.h"

#include <memory>
#include <string>
#include <utility>

#include "object/path.h"
#include "server/kube/meta/random.h"
#include "server/kube/resources/apiserver/webhook_client.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kConversionTimeout = absl::Seconds(30);

// Replaces the pairs whose conversion is known; the others become pending.
void ConvertKnownPairs(const Resource& resource, Conversions& conversions, Pairs& pairs) {
  for (kv::EncodedKeyValue& encoded : pairs) {
    kv::KeyValueView pair;
    if (encoded == nullptr || !kv::ParseKeyValue(*encoded, pair)) continue;
    Result<Json> object = DecodeStored(resource, pair);
    if (!object.ok() || !conversions.Convert(resource, *object, resource.group_version()).ok())
      continue;
    const std::string value = EncodeConverted(*object);
    pair.value = value;
    encoded = std::make_shared<const std::string>(kv::EncodeKeyValue(pair));
  }
}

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
    call->face.callees.Ask(
        Callee::Of(At(*batch.webhook, {"clientConfig"})), kConversionTimeout, review,
        *call->face.member.view(), call->reply.exchange->executor(),
        [&conversions, round, &batch, question](const absl::StatusOr<Json>& response) {
          Result<Done> added = response.ok()
                                   ? conversions.AddResponse(batch, question, *response)
                                   : ConversionFailed(batch.objects.front(),
                                                      std::string(response.status().message()));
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
  const auto conversions = std::make_shared<Conversions>();
  ConvertKnownPairs(call->resource(), *conversions, pairs);
  if (!conversions->has_pending()) return next(std::move(pairs));
  CallConversionWebhooks(call, *conversions,
                         [call, conversions, pairs = std::move(pairs),
                          next = std::move(next)](Result<Done> called) mutable {
                           if (!called.ok()) return next(std::move(called).error());
                           ConvertKnownPairs(call->resource(), *conversions, pairs);
                           next(std::move(pairs));
                         });
}

}  // namespace pintle::server::kube
