#include "absl/strings/escaping.h"
#include "base/crypto/key_pair.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr size_t kMaxSecretBytes = 1024 * 1024;

// stringData is a way of writing data; it is never stored.
void SetSecretDefaults(Json& object) {
  const auto plain = object.find("stringData");
  if (plain != object.end()) {
    const Json texts = *plain;
    object.erase("stringData");
    for (const auto& [key, value] : texts.items()) {
      MakeObject(object, "data")[key] = absl::Base64Escape(value.get_ref<const std::string&>());
    }
  }
}

void RequireData(const Json& object, std::initializer_list<const char*> keys, FieldErrors& errors) {
  for (const char* key : keys) {
    if (At(object, {"data", key}).is_null()) AddRequired(errors, Keyed("data", key));
  }
}

// One of Docker's files. Nodes would fail with it when they pull an image.
void RequireJson(const Json& object, const char* key, FieldErrors& errors) {
  RequireData(object, {key}, errors);
  const std::string text = BytesAt(object, {"data", key});
  const bool is_map = Trim(text).starts_with('{') || Trim(text) == "null";
  if (At(object, {"data", key}).is_null() || (is_map && Json::accept(text))) return;
  AddInvalid(errors, Keyed("data", key), "<secret contents redacted>", "is not valid JSON");
}

void ValidateByType(const Json& object, const std::string& type, FieldErrors& errors) {
  if (type == "kubernetes.io/tls") {
    RequireData(object, {"tls.crt", "tls.key"}, errors);
  } else if (type == "kubernetes.io/dockerconfigjson") {
    RequireJson(object, ".dockerconfigjson", errors);
  } else if (type == "kubernetes.io/dockercfg") {
    RequireJson(object, ".dockercfg", errors);
  } else if (type == "kubernetes.io/ssh-auth") {
    if (DecodedSize(At(object, {"data", "ssh-privatekey"})) == 0)
      AddRequired(errors, "data[ssh-privatekey]");
  } else if (type == "kubernetes.io/basic-auth") {
    if (At(object, {"data", "username"}).is_null() && At(object, {"data", "password"}).is_null()) {
      RequireData(object, {"username", "password"}, errors);
    }
  } else if (type == "kubernetes.io/service-account-token") {
    constexpr const char* kAccount = "kubernetes.io/service-account.name";
    if (StringAt(object, {"metadata", "annotations", kAccount}).empty()) {
      AddRequired(errors, Keyed("metadata.annotations", kAccount));
    }
  }
}

void ValidateSecretUpdate(const Json& object, const Json& old, FieldErrors& errors) {
  if (At(old, {"immutable"}) != true) return;
  constexpr const char* kFixed = "field is immutable when `immutable` is set";
  if (At(object, {"immutable"}) != true) AddForbidden(errors, "immutable", kFixed);
  if (!StringMapsEqual(At(object, {"data"}), At(old, {"data"}))) {
    AddForbidden(errors, "data", kFixed);
  }
}

void ValidateSecret(const Json& object, const Json* old, FieldErrors& errors) {
  size_t bytes = 0;
  const Json& data = At(object, {"data"});
  if (data.is_object()) {
    for (const auto& [key, value] : data.items()) {
      AddComplaints(errors, Keyed("data", key), key, CheckConfigKey(key));
      bytes += DecodedSize(value);
    }
  }
  if (bytes > kMaxSecretBytes) AddTooLong(errors, "data", static_cast<int>(kMaxSecretBytes));
  ValidateByType(object, StringAt(object, {"type"}), errors);
  if (old != nullptr) ValidateSecretUpdate(object, *old, errors);
}

void WarnOfSecret(const Json& object, const Json*, Warnings& warnings) {
  if (StringAt(object, {"type"}) != "kubernetes.io/tls") return;
  std::string problem = crypto::KeyPairProblem(BytesAt(object, {"data", "tls.crt"}),
                                               BytesAt(object, {"data", "tls.key"}));
  if (!problem.empty()) warnings.push_back(std::move(problem));
}

std::vector<Json> SecretCells(const Json& object) {
  return {StringAt(object, {"metadata", "name"}), StringAt(object, {"type"}),
          At(object, {"data"}).size(), ObjectAge(object)};
}

}  // namespace

Resource SecretRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "Secret", "secrets");
  row.set_defaults = SetSecretDefaults;
  row.validate = ValidateSecret;
  row.warn = WarnOfSecret;
  row.columns = {NameColumn(),
                 {"Type", "string", "", "Type of the Secret.", 0},
                 {"Data", "string", "", "Number of keys.", 0},
                 AgeColumn()};
  row.row = SecretCells;
  row.row_reads = {"metadata.name", "metadata.creationTimestamp", "data.*", "type"};
  row.field_labels = {{"type", [](const Json& object) { return StringAt(object, {"type"}); }}};
  return row;
}

}  // namespace pintle::model
