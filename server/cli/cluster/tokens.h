// Storing a join token, and telling the operator how to use it. Blocks.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/command/context.h"

namespace pintle::server::cli {

// --token, --token-file and, with `ttl_flag`, the token's lifetime.
class TokenOptions {
 public:
  TokenOptions(CLI::App& app, const char* ttl_flag);
  // After the parse. Empty: none was given. Errors: INVALID_ARGUMENT.
  absl::StatusOr<std::string> Token() const;
  absl::StatusOr<absl::Duration> Ttl() const;

 private:
  std::string token_;
  std::string file_;
  std::string ttl_ = "24h";
};

// The step refers to `machine` and `connector`. A token that exists gets the new lifetime.
Step StoreTokenStep(const Installation& machine, const Connector& connector,
                    const std::string& token, absl::Duration ttl);

absl::Status PrintJoinLine(const Installation& machine, const Connector& connector,
                           const std::string& token, absl::Duration ttl);

}  // namespace pintle::server::cli
