// What counts as a response of an admission webhook.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/kube/admission/webhook/admission_review.h"

namespace pintle::server::kube {
namespace {

// Empty: it counts.
std::string WhyBroken(const char* change, bool is_mutating, const char* version = "v1") {
  Json review = Json::parse(R"({"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview",
      "response":{"uid":"u","allowed":true}})");
  review.merge_patch(Json::parse(change));
  const auto verdict = VerdictOf({.review_version = version}, is_mutating, review, "u");
  return std::holds_alternative<BrokenAnswer>(verdict) ? std::get<BrokenAnswer>(verdict).why : "";
}

TEST(WebhookResponse, MustNameItsKindAndPatchTypeInV1) {
  using ::testing::EndsWith;
  const char* patch = R"({"response":{"patch":"W10=","patchType":"JSONPatch"}})";
  EXPECT_EQ(WhyBroken("{}", false), "");
  EXPECT_EQ(WhyBroken(patch, true), "");
  EXPECT_EQ(WhyBroken(R"({"apiVersion":null,"kind":null})", false, "v1beta1"), "");
  EXPECT_THAT(WhyBroken(R"({"apiVersion":null,"kind":null})", false), EndsWith("got /, Kind="));
  EXPECT_THAT(WhyBroken(R"({"response":{"uid":"v"}})", false), EndsWith(R"(uid="u", got "v")"));
  EXPECT_THAT(WhyBroken(patch, false),
              EndsWith("validating webhook may not return response.patch"));
  EXPECT_THAT(WhyBroken(R"({"response":{"patch":"W10="}})", true),
              EndsWith("but not response.patchType"));
  EXPECT_THAT(WhyBroken(R"({"response":{"patchType":"JSONPatch"}})", true),
              EndsWith("but not response.patch"));
}

}  // namespace
}  // namespace pintle::server::kube
