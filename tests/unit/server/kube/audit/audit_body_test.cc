#include "server/kube/audit/audit_body.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {
namespace {

Json RandomAuditBody(std::mt19937& random, int depth) {
  constexpr std::array kNames = {"metadata", "managedFields", "items",
                                 "rows",     "object",        "a\",{[ \\"};
  const auto kind = depth == 0 ? random() % 2 : random() % 8;
  if (kind == 0) return kNames.at(random() % kNames.size());
  if (kind == 1) return 1;
  Json value = kind < 4 ? Json::array() : Json::object();
  for (auto count = random() % 5; count > 0; --count) {
    (value.is_array() ? value.emplace_back() : value[kNames.at(random() % kNames.size())]) =
        RandomAuditBody(random, depth - 1);
  }
  return value;
}

void OmitInDocument(Json& object) {
  if (At(object, {"metadata"}).is_object()) object["metadata"].erase("managedFields");
}

TEST(AuditBody, TheTextIsEditedAsADocumentWouldBe) {
  std::mt19937 random(1);
  int changed = 0;
  for (int i = 0; i < 5000; ++i) {
    Json body = RandomAuditBody(random, 6);
    if (!body.is_object()) continue;
    const std::string text = JsonOfResponse("application/json", body.dump(i % 2 == 0 ? -1 : 2));
    ASSERT_EQ(text, Dump(body));
    OmitInDocument(body);
    if (At(body, {"items"}).is_array()) {
      for (Json& item : body["items"]) OmitInDocument(item);
    }
    if (At(body, {"rows"}).is_array()) {
      for (Json& row : body["rows"]) {
        if (row.contains("object")) OmitInDocument(row["object"]);
      }
    }
    ASSERT_EQ(WithoutManagedFields(text), Dump(body)) << text;
    changed += text != Dump(body) ? 1 : 0;
  }
  EXPECT_GT(changed, 100);
}

TEST(AuditBody, AnotherServersResponseCannotAddFieldsOrLines) {
  for (const std::string& body :
       {std::string(R"({},"user":{})"), std::string("{}\n{}"), std::string("{\"a"),
        std::string("{\"a\":\"\n\"}"), std::string("{}\0\"", 4), std::string()})
    EXPECT_EQ(JsonOfResponse("application/json", body), "") << body;
}

}  // namespace
}  // namespace pintle::server::kube
