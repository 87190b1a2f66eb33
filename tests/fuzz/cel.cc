// Any text as a validation rule: it is compiled against a schema, costed, and run on an object.
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <string>

#include "object/model/cel/utf8.h"
#include "object/model/kinds/structural/object_validation.h"
#include "object/model/kinds/structural/schema_validation.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {
namespace {

void Run(const std::string& rule) {
  static const Json& subject =
      *new Json(Json::parse(std::ifstream("tests/upstream/apiserver/cel_self.json")));
  if (!cel::IsValidUtf8(rule)) return;  // no request can carry it
  Json schema = subject["schema"];
  schema["x-kubernetes-validations"] = {{{"rule", rule}}};
  schema = {{"type", "object"}, {"properties", {{"spec", schema}}}};
  FieldErrors errors;
  cel::CompileBudget budget;
  ValidateStructuralSchema(schema, false, "", budget, errors);
  // Also if it was rejected: an earlier release may have stored it.
  const Json object = {{"spec", subject["value"]}};
  ValidateCustomObject(CustomShape(schema), object, &object, false, errors);
}

}  // namespace
}  // namespace pintle::server::kube

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  pintle::server::kube::Run(std::string(reinterpret_cast<const char*>(data), size));
  return 0;
}
