// Conversions: custom objects in other versions, as their conversion webhook returned them.
//
// Convert never waits. Where it has no result yet, it records the object and fails; the caller then
// calls the webhook (handlers/conversion_webhook.h) and runs the same code again. Owner: one write
// attempt, or one page of a read. Thread: the exchange's.
// Source:
// kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/kube/meta/status_error.h"

namespace pintle::server::kube {

class Conversions {
 public:
  // The objects for one ConversionReview.
  struct Batch {
    std::shared_ptr<const Json> webhook;  // the CRD's spec.conversion.webhook
    std::string api_version;
    std::vector<std::string> keys;  // in known_
    Json objects = Json::array();
  };

  // Does nothing for a resource without a conversion webhook. On failure `object` is unchanged.
  Result<Done> Convert(const Resource& resource, Json& object, const std::string& api_version);

  // The same with or without a webhook, and pruned by the schema of that version.
  Result<Done> ConvertCustom(const Resource& resource, Json& object,
                             const std::string& api_version);

  bool has_pending() const { return !pending_.empty(); }
  // Fails after too many rounds.
  Result<std::vector<Batch>> TakePending();
  bool exhausted() const;
  // `question`: the ConversionReview that was sent.
  Result<Done> AddResponse(const Batch& batch, const Json& question, const Json& review);
  // From now on Convert returns `error` for the objects of `batch`.
  void AddFailure(const Batch& batch, const StatusError& error);

 private:
  std::map<std::string, Json> known_;  // by version and text; null: pending
  std::map<std::string, std::shared_ptr<const StatusError>> failed_;
  std::vector<Batch> pending_;
  int rounds_ = 0;
};

StatusError ConversionFailed(const Json& object, std::string_view why);

}  // namespace pintle::server::kube
