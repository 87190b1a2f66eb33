// StaticTokens: a file of tokens and their users, in kube-apiserver's format:
// token,user,uid,"group1,group2". Immutable; any thread.
#pragma once

#include <string>
#include <string_view>
#include <unordered_map>

#include "absl/status/statusor.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

class StaticTokens {
 public:
  // INVALID_ARGUMENT: the line, and what is wrong with it.
  static absl::StatusOr<StaticTokens> Parse(std::string_view text);

  UserPtr Find(const std::string& token) const;  // null: nobody's

 private:
  // By the token's hash, so that the time of a look-up tells nothing of a token.
  std::unordered_map<std::string, UserPtr> users_;
};

}  // namespace pintle::server::kube
