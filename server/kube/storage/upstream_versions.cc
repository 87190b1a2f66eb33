#include "server/kube/storage/upstream_versions.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "object/path.h"
#include "object/text.h"
#include "server/kube/openapi/protobuf_objects.h"
#include "server/kube/resources/other_version.h"

namespace pintle::server::kube {
namespace {

// Their messages have the field numbers and types of v1.
constexpr std::pair<std::string_view, std::string_view> kSameAsV1[] = {
    {"networking.k8s.io/v1beta1", "IPAddress"},
    {"networking.k8s.io/v1beta1", "ServiceCIDR"},
    {"resource.k8s.io/v1beta2", "DeviceClass"},
    {"resource.k8s.io/v1beta2", "ResourceClaim"},
    {"resource.k8s.io/v1beta2", "ResourceClaimTemplate"},
    {"resource.k8s.io/v1beta2", "ResourceSlice"},
    {"storage.k8s.io/v1beta1", "VolumeAttributesClass"}};

std::string_view BytesOfField(std::string_view message, uint32_t number) {
  base::ByteReader reader(message);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == number) return field.bytes;
  }
  return {};
}

// Null if there is none.
Json TakeMember(Json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end()) return Json();
  Json value = std::move(*found);
  object.erase(found);
  return value;
}

// v1beta1 has these once in the spec when all versions agree.
void MoveIntoVersions(Json& spec) {
  RenameMember(spec, "validation", "schema");
  for (const char* name :
       {"schema", "subresources", "additionalPrinterColumns", "selectableFields"}) {
    const Json shared = TakeMember(spec, name);
    if (!shared.is_null())
      ForEach(spec, "versions", [&](Json& version) { SetDefault(version, name, shared); });
  }
  ForEach(spec, "versions", [](Json& version) {
    ForEach(version, "additionalPrinterColumns",
            [](Json& column) { RenameMember(column, "JSONPath", "jsonPath"); });
  });
}

void NestWebhook(Json& conversion) {
  Json client = TakeMember(conversion, "webhookClientConfig");
  Json versions = TakeMember(conversion, "conversionReviewVersions");
  if (!client.is_null()) MakeObject(conversion, "webhook")["clientConfig"] = std::move(client);
  if (!versions.empty())
    MakeObject(conversion, "webhook")["conversionReviewVersions"] = std::move(versions);
}

}  // namespace

absl::StatusOr<Json> DecodeUpstreamProtobuf(std::string_view envelope) {
  const std::string_view type = BytesOfField(envelope.substr(kProtobufMagic.size()), 1);
  const std::string_view version = BytesOfField(type, 1), kind = BytesOfField(type, 2);
  if (std::ranges::count(kSameAsV1, std::pair(version, kind)) == 0)
    return DecodeProtobuf(BuiltInSchema(), nullptr, envelope);
  const std::string v1 = StrCat(version.substr(0, version.find('/')), "/v1");
  PINTLE_ASSIGN_OR_RETURN(
      Json object, DecodeProtobuf(BuiltInSchema(), BuiltInSchema().FindByKind(v1, kind), envelope));
  object["apiVersion"] = v1;
  return object;
}

void UpgradeStoredCrd(Json& object) {
  const Json& version = At(object, {"apiVersion"});
  if (!version.is_string() ||
      version.get_ref<const std::string&>() != "apiextensions.k8s.io/v1beta1")
    return;
  object["apiVersion"] = "apiextensions.k8s.io/v1";
  if (!At(object, {"spec"}).is_object()) return;
  Json& spec = object["spec"];
  const Json first = TakeMember(spec, "version");
  if (first.is_string() && At(spec, {"versions"}).empty())
    spec["versions"] = Json::array({{{"name", first}, {"served", true}, {"storage", true}}});
  // Its default is true in v1beta1 and false in v1.
  if (At(spec, {"preserveUnknownFields"}) == false) {
    spec.erase("preserveUnknownFields");
  } else {
    spec["preserveUnknownFields"] = true;
  }
  MoveIntoVersions(spec);
  if (At(spec, {"conversion"}).is_object()) NestWebhook(spec["conversion"]);
}

}  // namespace pintle::server::kube
