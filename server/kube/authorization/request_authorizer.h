// RequestAuthorizer: lets code that cannot wait, such as admission, use authorization webhooks. A
// question that needs one is denied and noted. The caller then has the questions asked, and runs
// that code again. Owner and thread: one request's.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/kube/authorization/authorizer.h"

namespace pintle::server::kube {

class RequestAuthorizer final : public Authorizer {
 public:
  static constexpr size_t kMaxQuestions = 256;  // further ones are denied

  explicit RequestAuthorizer(Authorizer& authorizer) : authorizer_(authorizer) {}

  bool has_open_questions() const { return !open_.empty(); }
  // `done` keeps this alive. After an overload, the request must end with 429.
  using Asked = absl::AnyInvocable<void(bool is_overloaded)>;
  void AskOpenQuestions(net::Executor& executor, Asked done);

  Decision Authorize(const Attributes& wanted) override;
  HeldRules RulesFor(const User& user, std::string_view name_space) override {
    return authorizer_.RulesFor(user, name_space);
  }
  std::shared_ptr<const PolicyRules> RulesOfRole(std::string_view name_space,
                                                 std::string_view role) override {
    return authorizer_.RulesOfRole(name_space, role);
  }

 private:
  Authorizer& authorizer_;
  std::map<std::string, Attributes> open_;
  std::map<std::string, Decision> answers_;
};

}  // namespace pintle::server::kube
