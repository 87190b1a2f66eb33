#include "server/kube/apiextensions/conversions.h"

#include <algorithm>

#include "server/kube/meta/text.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

// Each webhook or policy that matches another version needs up to two.
constexpr int kMaxConversionRounds = 200;

// A webhook has no say in what an object is, but for labels and annotations.
bool KeepIdentity(const Json& before, Json& after) {
  if (StringAt(after, {"kind"}) != StringAt(before, {"kind"}) ||
      !At(after, {"metadata"}).is_object())
    return false;
  Json metadata = before["metadata"];
  for (const char* name : {"labels", "annotations"}) {
    const Json& turned = At(after, {"metadata", name});
    if (turned.is_null()) {
      metadata.erase(name);
    } else {
      metadata[name] = turned;
    }
  }
  after["metadata"] = std::move(metadata);
  return true;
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
    return Done{};
  }
  if (const auto failed = failed_.find(known->first); failed != failed_.end())
    return *failed->second;
  if (is_new) {
    auto batch = std::ranges::find_if(pending_, [&](const Batch& each) {
      return each.client == resource.converter && each.api_version == api_version;
    });
    if (batch == pending_.end()) batch = pending_.insert(batch, {resource.converter, api_version});
    batch->keys.push_back(known->first);
    batch->objects.push_back(object);
  }
  return ConversionFailed(object, "it has not been called yet");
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

Result<Done> Conversions::AddResponse(const Batch& batch, const std::string& uid,
                                      const Json& review) {
  const Json& response = At(review, {"response"});
  const Json& converted = At(response, {"convertedObjects"});
  const Json& first = batch.objects.front();
  if (StringAt(response, {"result", "status"}) != "Success")
    return ConversionFailed(first, StringAt(response, {"result", "message"}));
  if (StringAt(response, {"uid"}) != uid)
    return ConversionFailed(first, StrCat("expected response.uid=", Quoted(uid)));
  if (!converted.is_array() || converted.size() != batch.objects.size())
    return ConversionFailed(first, StrCat("expected ", batch.objects.size(),
                                          " converted objects, got ", converted.size()));
  for (size_t i = 0; i < converted.size(); ++i) {
    Json object = converted[i];
    if (StringAt(object, {"apiVersion"}) != batch.api_version ||
        !KeepIdentity(batch.objects[i], object))
      return ConversionFailed(first, StrCat("invalid converted object at index ", i));
    known_[batch.keys[i]] = std::move(object);
  }
  return Done{};
}

}  // namespace pintle::server::kube
