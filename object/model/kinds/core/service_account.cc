#include "object/model/document/path.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/warnings.h"

namespace pintle::model {
namespace {

void KeepSecretNames(Json& account) {
  ForEach(account, "secrets", [](Json& secret) {
    erase_if(secret.get_ref<Json::object_t&>(), [](auto& each) { return each.first != "name"; });
  });
}

std::vector<Json> ServiceAccountCells(const Json& object) {
  return {StringAt(object, {"metadata", "name"}), At(object, {"secrets"}).size(),
          ObjectAge(object)};
}

}  // namespace

Resource ServiceAccountRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "ServiceAccount", "serviceaccounts");
  row.short_names = {"sa"};
  row.subresources = {{"token",
                       "authentication.k8s.io",
                       "v1",
                       "TokenRequest",
                       {"create"},
                       SubresourceHandler::kToken}};
  row.answers_deleted = true;
  row.prepare_for_create = [](Json& object, absl::Time) { KeepSecretNames(object); };
  row.prepare_for_update = [](Json& object, const Json&) { KeepSecretNames(object); };
  row.warn = [](const Json& object, const Json* old, Warnings& warnings) {
    constexpr const char* kKey = "kubernetes.io/enforce-mountable-secrets";
    if (old != nullptr && !At(*old, {"metadata", "annotations", kKey}).is_null()) return;
    WarnOfAnnotation(
        object, kKey,
        "deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets",
        warnings);
  };
  row.columns = {NameColumn(), {"Secrets", "string", "", "Number of Secrets.", 0}, AgeColumn()};
  row.row = ServiceAccountCells;
  return row;
}

}  // namespace pintle::model
