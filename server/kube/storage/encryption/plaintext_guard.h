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

// The prefixes of the resources that have an object which `rules` cannot read, by a sample: as
// PlaintextGuard's for Secrets, and two objects of each of up to 1,000 others. `rules` may be null.
absl::StatusOr<std::vector<std::string>> FindUnreadableResources(const kv::ReadView& view,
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
