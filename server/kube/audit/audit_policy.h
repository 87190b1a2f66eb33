// AuditPolicy: kube-apiserver's audit policy file. The first rule that matches a request decides
// what is logged of it. Immutable; any thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "object/model/document/json.h"
#include "server/kube/authorization/attributes.h"

namespace pintle::server::kube {

enum class AuditLevel { kNone, kMetadata, kRequest, kRequestResponse };
std::string_view AuditLevelName(AuditLevel level);

struct AuditRule {
  AuditLevel level = AuditLevel::kNone;
  std::vector<std::string> omitted_stages{};
  bool omits_managed_fields = false;
};

class AuditPolicy {
 public:
  static absl::StatusOr<AuditPolicy> Read(const std::string& path);

  // `user` null: the request is not authenticated.
  const AuditRule& RuleFor(const User* user, const Attributes& request) const;

 private:
  std::vector<std::pair<Json, AuditRule>> rules_;  // with their conditions
};

}  // namespace pintle::server::kube
