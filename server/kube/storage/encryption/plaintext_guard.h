// PlaintextGuard: keeps a member that has no encryption rule for a resource from writing plaintext
// among its encrypted objects. Such a member has usually lost its configuration. Any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/guarded.h"
#include "kv/read_view.h"

namespace pintle::server::kube {

class EncryptionRules;

inline constexpr std::string_view kSecretsPrefix = "/registry/secrets/";

struct DecryptionSample {
  size_t keys = 0;  // from which the sample was drawn
  size_t unreadable = 0;
};
// Reads 16 values at most: the newest among the first 10,000 keys, and some spread over them.
// `rules` may be null.
absl::StatusOr<DecryptionSample> SampleDecryption(const kv::ReadView& view, std::string_view prefix,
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
