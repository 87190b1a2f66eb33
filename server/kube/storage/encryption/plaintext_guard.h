// PlaintextGuard: keeps a member that has no encryption rule for a resource from writing plaintext
// among its encrypted objects. Such a member has usually lost its configuration. Any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/guarded.h"
#include "kv/read_view.h"

namespace pintle::server::kube {

class EncryptionRules;

// Prefixes of resources, such as "/registry/secrets/".
struct EncryptionFindings {
  std::vector<std::string> unreadable;  // with an object that the rules cannot read
  std::vector<std::string> plaintext;   // with one that the rules would encrypt if it were written
};

// By a sample: as PlaintextGuard's for Secrets, and two objects of each of up to 1,000 other
// resources. Plaintext is looked for in the object that was written longest ago. `rules` may be
// null.
absl::StatusOr<EncryptionFindings> ExamineEncryption(const kv::ReadView& view,
                                                     const EncryptionRules* rules);

class PlaintextGuard {
 public:
  // For a key that no rule covers. FAILED_PRECONDITION: its resource is stored encrypted.
  using ViewSource = std::function<std::shared_ptr<const kv::ReadView>()>;
  absl::Status Check(std::string_view key, const ViewSource& view);

 private:
  static constexpr size_t kMaxResources = 10'000;

  struct Outcome {
    absl::Time valid_until;
    bool is_encrypted = false;
  };
  using Outcomes = std::map<std::string, Outcome, std::less<>>;
  kv::Guarded<Outcomes> outcomes_;  // by prefix
};

}  // namespace pintle::server::kube
