#include "server/kube/apiextensions/conversions.h"

#include <algorithm>
#include <functional>

#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/resources/structural/custom_shape.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

// Each webhook or policy that matches another version needs up to two.
constexpr int kMaxConversionRounds = 200;

// A webhook has no say in what an object is, but for labels and annotations. Returns what is wrong.
std::string KeepIdentity(const Json& before, Json& after) {
  if (At(after, {"kind"}) != At(before, {"kind"}))
    return StrCat("must have the same kind: ", StringAt(after, {"kind"}),
                  " != ", StringAt(before, {"kind"}));
  if (!At(after, {"metadata"}).is_object()) return "missing metadata in converted object";
  for (const char* name : {"name", "namespace", "uid"}) {
    const std::string is = StringAt(after, {"metadata", name}),
                      was = StringAt(before, {"metadata", name});
    if (is != was)
      return StrCat("must have the same ", name == std::string_view("uid") ? "UID" : name, ": ", is,
                    " != ", was);
  }
  Json metadata = At(before, {"metadata"});
  for (const auto& [name, validate] :
       {std::pair("labels", &ValidateLabels), std::pair("annotations", &ValidateAnnotations)}) {
    const Json& changed = At(after, {"metadata", name});
    if (changed == At(metadata, {name})) continue;
    if (!changed.is_null() && (!changed.is_object() || !std::all_of(changed.begin(), changed.end(),
                                                                    std::mem_fn(&Json::is_string))))
      return StrCat("invalid metadata.", name, ": must be a map of strings");
    FieldErrors errors;
    validate(changed, StrCat("metadata.", name), errors);
    if (!errors.empty()) return StrCat(errors.front().field, ": ", errors.front().message);
    metadata[name] = changed;
    if (changed.empty()) metadata.erase(name);
  }
  after["metadata"] = std::move(metadata);
  return {};
}

}  // namespace

StatusError ConversionFailed(const Json& object, std::string_view why) {
  const std::string version = StringAt(object, {"apiVersion"});
  return InternalError(StrCat("conversion webhook for ", version,
                              ", Kind=", StringAt(object, {"kind"}), " failed: ", why));
}

Result<Done> Conversions::Convert(const Resource& resource, Json& object,
                                  const std::string& api_version) {
  if (resource.converter == nullptr || StringAt(object, {"apiVersion"}) == api_version)
    return Done{};
  const auto [known, is_new] = known_.emplace(StrCat(api_version, " ", Dump(object)), nullptr);
  if (!known->second.is_null()) {
    object = known->second;
    resource.crd->PruneFor(api_version, object);
    return Done{};
  }
  if (const auto failed = failed_.find(known->first); failed != failed_.end())
    return *failed->second;
  if (is_new) {
    auto batch = std::ranges::find_if(pending_, [&](const Batch& each) {
      return each.webhook == resource.converter && each.api_version == api_version;
    });
    if (batch == pending_.end()) batch = pending_.insert(batch, {resource.converter, api_version});
    batch->keys.push_back(known->first);
    batch->objects.push_back(object);
  }
  return ConversionFailed(object, "the webhook has not been called yet");
}

Result<Done> Conversions::ConvertCustom(const Resource& resource, Json& object,
                                        const std::string& api_version) {
  if (resource.converter != nullptr) return Convert(resource, object, api_version);
  object["apiVersion"] = api_version;
  resource.crd->PruneFor(api_version, object);
  return Done{};
}

Result<std::vector<Conversions::Batch>> Conversions::TakePending() {
  std::vector<Batch> batches = std::exchange(pending_, {});
  ++rounds_;
  if (!exhausted()) return batches;
  return ConversionFailed(batches.front().objects.front(), "too many conversions for one request");
}

bool Conversions::exhausted() const { return rounds_ > kMaxConversionRounds; }

void Conversions::AddFailure(const Batch& batch, const StatusError& error) {
  const auto shared = std::make_shared<const StatusError>(error);
  for (const std::string& key : batch.keys) failed_[key] = shared;
}

Result<Done> Conversions::AddResponse(const Batch& batch, const Json& question,
                                      const Json& review) {
  const Json& response = At(review, {"response"});
  const Json& converted = At(response, {"convertedObjects"});
  const Json& first = batch.objects.front();
  if (StringAt(response, {"result", "status"}) != "Success")
    return ConversionFailed(first, StringAt(response, {"result", "message"}));
  const std::string version = StringAt(question, {"apiVersion"}),
                    uid = StringAt(question, {"request", "uid"});
  if (version.ends_with("/v1")) {  // v1beta1 asked for neither
    if (At(review, {"apiVersion"}) != version || At(review, {"kind"}) != "ConversionReview")
      return ConversionFailed(
          first, StrCat("expected webhook response of ", version, ", Kind=ConversionReview"));
    if (StringAt(response, {"uid"}) != uid)
      return ConversionFailed(first, StrCat("expected response.uid=", Quoted(uid)));
  }
  if (!converted.is_array() || converted.size() != batch.objects.size())
    return ConversionFailed(
        first, StrCat("returned ", converted.size(), " objects, expected ", batch.objects.size()));
  for (size_t i = 0; i < converted.size(); ++i) {
    Json object = converted[i];
    const std::string problem = StringAt(object, {"apiVersion"}) != batch.api_version
                                    ? StrCat("invalid groupVersion (expected ", batch.api_version,
                                             ", received ", StringAt(object, {"apiVersion"}), ")")
                                : MeasureJson(object).depth > kMaxJsonDepth
                                    ? "exceeded max depth"
                                    : KeepIdentity(batch.objects[i], object);
    if (!problem.empty())
      return ConversionFailed(first,
                              StrCat("invalid converted object at index ", i, ": ", problem));
    known_[batch.keys[i]] = std::move(object);
  }
  return Done{};
}

}  // namespace pintle::server::kube
