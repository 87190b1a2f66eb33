// Questions about who somebody is and what they may do. They are answered and never stored.
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

Resource ReviewRow(const char* group, const char* package, const char* kind, const char* plural) {
  Resource row = PlainRow(group, package, kind, plural);
  row.namespaced = false;
  row.verbs = {"create"};
  row.is_review = true;
  return row;
}

Resource AccessReviewRow(const char* kind, const char* plural) {
  return ReviewRow("authorization.k8s.io", "io.k8s.api.authorization.v1", kind, plural);
}

}  // namespace

std::vector<Resource> AuthenticationReviewRows() {
  constexpr const char* kGroup = "authentication.k8s.io";
  constexpr const char* kPackage = "io.k8s.api.authentication.v1";
  return {ReviewRow(kGroup, kPackage, "SelfSubjectReview", "selfsubjectreviews"),
          ReviewRow(kGroup, kPackage, "TokenReview", "tokenreviews")};
}

std::vector<Resource> AccessReviewRows() {
  std::vector<Resource> rows = {
      AccessReviewRow("LocalSubjectAccessReview", "localsubjectaccessreviews"),
      AccessReviewRow("SelfSubjectAccessReview", "selfsubjectaccessreviews"),
      AccessReviewRow("SelfSubjectRulesReview", "selfsubjectrulesreviews"),
      AccessReviewRow("SubjectAccessReview", "subjectaccessreviews")};
  rows.front().namespaced = true;
  return rows;
}

}  // namespace pintle::server::kube
