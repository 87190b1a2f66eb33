#include "object/model/kinds/update_errors.h"

#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

// The fields for which a merge patch of `stored` is rejected.
Lines NewErrorFields(std::string_view kind, const std::string& stored, const char* patch,
                     std::string_view subresource = "") {
  const Json old = Arrive(kind, stored);
  Json sent = old;
  sent.merge_patch(Json::parse(patch));
  Lines fields;
  for (const FieldError& error : NewErrorsOf(Row(kind), Row(kind).FindSubresource(subresource),
                                             Arrive(kind, sent.dump()), old))
    fields.push_back(error.field);
  return fields;
}

TEST(UpdateErrors, ExcuseAStoredItemOnceWhereverItMoves) {
  const char* stored = R"({"spec":{"defaultBackend":{},"tls":[{"hosts":["A"]}]}})";
  EXPECT_EQ(NewErrorFields("Ingress", stored, R"({"spec":{"tls":[{},{"hosts":["b","A"]}]}})"),
            Lines{});
  EXPECT_EQ(NewErrorFields("Ingress", stored, R"({"spec":{"tls":[{"hosts":["A","A"]}]}})"),
            Lines{"spec.tls[0].hosts[1]"});
  EXPECT_EQ(NewErrorFields("Ingress", stored, R"({"spec":{"tls":[{"hosts":["B"]}]}})"),
            Lines{"spec.tls[0].hosts[0]"});
}

TEST(UpdateErrors, IgnoreOtherFieldsOfAPrintedObject) {
  EXPECT_EQ(
      NewErrorFields("PodDisruptionBudget", R"({"spec":{"minAvailable":1,"maxUnavailable":1}})",
                     R"({"spec":{"selector":{}}})"),
      Lines{});
}

TEST(UpdateErrors, ExcuseRulesThatApplyOnlyToUpdates) {
  const char* twice = R"({"status":{"addresses":[{"type":"a"},{"type":"a"}]}})";
  EXPECT_EQ(NewErrorFields("Node", twice, R"({"spec":{"unschedulable":true}})"), Lines{});
  EXPECT_EQ(NewErrorFields("Node", "{}", twice, "status"), Lines{"status.addresses[1]"});
  EXPECT_EQ(NewErrorFields("Namespace", R"({"status":{"phase":"Odd"}})",
                           R"({"status":{"conditions":[{"type":"a"}]}})", "status"),
            Lines{});
}

TEST(UpdateErrors, LetFinalizersGoOneByOne) {
  EXPECT_EQ(
      NewErrorFields("ConfigMap",
                     R"({"metadata":{"finalizers":["a/b","bare","orphan","foregroundDeletion"]}})",
                     R"({"metadata":{"finalizers":["bare","orphan","foregroundDeletion"]}})"),
      Lines{});
}

TEST(UpdateErrors, ExcuseMoreErrorsThanAreKept) {
  Json stored;
  for (size_t i = 0; i < FieldErrors::kMaxKept + 5; ++i)
    stored["data"]["a " + std::to_string(i)] = "";
  EXPECT_EQ(NewErrorFields("ConfigMap", stored.dump(), R"({"data":{"z":""}})"), Lines{});
  EXPECT_NE(NewErrorFields("ConfigMap", stored.dump(), R"({"data":{"z z":""}})"), Lines{});
  stored["immutable"] = true;
  EXPECT_NE(NewErrorFields("ConfigMap", stored.dump(), R"({"data":{"a 999":null,"z":""}})"),
            Lines{});
}

}  // namespace
}  // namespace pintle::model
