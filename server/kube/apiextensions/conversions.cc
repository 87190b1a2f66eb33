#include "server/kube/apiextensions/conversions.h"

#include <algorithm>
#include <functional>

#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"
#include "server/kube/meta/needs.h"

namespace pintle::server::kube {
namespace {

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
  if (At(after, {"metadata"}) == At(before, {"metadata"})) return {};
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

Conversion::Conversion(const Resource& resource, const Json& sent, std::string text,
                       std::string version)
    : webhook(resource.converter), api_version(std::move(version)), sent_text(std::move(text)) {
  for (const char* name : {"kind", "apiVersion", "metadata"}) object[name] = At(sent, {name});
}

StatusError ConversionFailed(const Json& object, std::string_view why) {
  const std::string version = StringAt(object, {"apiVersion"});
  return InternalError(StrCat("conversion webhook for ", version,
                              ", Kind=", StringAt(object, {"kind"}), " failed: ", why));
}

Result<Done> Conversions::Convert(const Resource& resource, Json& object,
                                  const std::string& api_version) {
  if (resource.converter == nullptr || StringAt(object, {"apiVersion"}) == api_version)
    return Done{};
  std::string text = Dump(object);
  std::string key = StrCat(api_version, " ", text);
  const auto found = known_.find(key);
  const std::shared_ptr<Conversion> known = found == known_.end() ? nullptr : found->second;
  if (known != nullptr && known->failure != nullptr) return *known->failure;
  if (known != nullptr && known->is_converted) {
    object = known->object;
    resource.crd->PruneFor(api_version, object);
    return Done{};
  }
  if (Needs* const needs = Needs::Current()) {
    ConversionBatch& batch = needs->conversions;
    const bool fits = batch.empty() || (batch[0]->webhook == resource.converter &&
                                        batch[0]->api_version == api_version);
    if (fits && (known == nullptr || std::ranges::count(batch, known) == 0)) {
      known_[std::move(key)] = batch.emplace_back(
          std::make_shared<Conversion>(resource, object, std::move(text), api_version));
    }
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

Result<Done> TakeConverted(const ConversionBatch& batch, const Json& question, Json review) {
  const Json& response = At(review, {"response"});
  const Json& converted = At(response, {"convertedObjects"});
  const Json& first = batch[0]->object;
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
  if (!converted.is_array() || converted.size() != batch.size())
    return ConversionFailed(
        first, StrCat("returned ", converted.size(), " objects, expected ", batch.size()));
  Json objects = std::move(review["response"]["convertedObjects"]);
  for (size_t i = 0; i < batch.size(); ++i) {
    Json& object = objects[i];
    const std::string problem =
        StringAt(object, {"apiVersion"}) != batch[i]->api_version
            ? StrCat("invalid groupVersion (expected ", batch[i]->api_version, ", received ",
                     StringAt(object, {"apiVersion"}), ")")
        : MeasureJson(object).depth > kMaxJsonDepth ? "exceeded max depth"
                                                    : KeepIdentity(batch[i]->object, object);
    if (!problem.empty())
      return ConversionFailed(first,
                              StrCat("invalid converted object at index ", i, ": ", problem));
  }
  for (size_t i = 0; i < batch.size(); ++i) {
    batch[i]->object = std::move(objects[i]);
    batch[i]->is_converted = true;
  }
  return Done{};
}

}  // namespace pintle::server::kube
