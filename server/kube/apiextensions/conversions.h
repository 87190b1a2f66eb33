// Conversions: custom objects in other versions, as their conversion webhook returned them.
//
// Convert never waits. Where it has no result yet, it fails and notes a need (meta/needs.h).
// Owner: one write attempt, or one page of a read. Thread: the exchange's.
// Source:
// kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct Conversion {
  // `text` is that of `sent`.
  Conversion(const Resource& resource, const Json& sent, std::string text, std::string version);

  std::shared_ptr<const Json> webhook;  // the CRD's spec.conversion.webhook
  std::string api_version;              // that is asked for
  std::string sent_text;                // until it is sent
  Json object;                          // its kind, apiVersion and metadata, until it is converted
  bool is_converted = false;
  std::shared_ptr<const StatusError> failure{};
};
// For one ConversionReview: with the same webhook and version, and not empty.
using ConversionBatch = std::vector<std::shared_ptr<Conversion>>;

class Conversions {
 public:
  // Does nothing for a resource without a conversion webhook. On failure `object` is unchanged.
  Result<Done> Convert(const Resource& resource, Json& object, const std::string& api_version);

  // The same with or without a webhook, and pruned by the schema of that version.
  Result<Done> ConvertCustom(const Resource& resource, Json& object,
                             const std::string& api_version);

 private:
  std::map<std::string, std::shared_ptr<Conversion>> known_;  // by version and text
};

// `question`: the ConversionReview that was sent.
Result<Done> TakeConverted(const ConversionBatch& batch, const Json& question, Json review);
StatusError ConversionFailed(const Json& object, std::string_view why);

}  // namespace pintle::server::kube
