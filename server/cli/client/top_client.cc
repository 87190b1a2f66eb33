#include "server/cli/client/top_client.h"

#include <google/protobuf/wrappers.pb.h>

#include <string>

#include "base/bounded_json.h"
#include "server/activity/printable.h"
#include "server/etcd/etcd_face.h"

namespace pintle::server::cli {
namespace {

void MakePrintable(nlohmann::json& value) {
  if (value.is_string()) {
    value = activity::PrintableMessage(value.get_ref<const std::string&>());
  } else if (value.is_structured()) {
    for (nlohmann::json& part : value) MakePrintable(part);
  }
}

}  // namespace

absl::StatusOr<nlohmann::json> FetchTop(Client& client, bool with_keys) {
  google::protobuf::BoolValue request;
  request.set_value(with_keys);
  const auto response = client.Call<google::protobuf::StringValue>(etcd::kTopMethod, request);
  if (absl::IsUnimplemented(response.status()))
    return absl::UnimplementedError("it is etcd, or an older release of Pintle");
  if (!response.ok()) return response.status();
  nlohmann::json top = base::ParseJson(response->value());
  if (!top.is_object()) return absl::DataLossError("its response is not a JSON object");
  MakePrintable(top);
  return top;
}

}  // namespace pintle::server::cli
