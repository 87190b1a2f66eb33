// The stored form of a value under KMS v2, as kube-apiserver writes it. Pure; any thread.
// Its schema is in proto/kubernetes/kms.proto.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace pintle::server::kube {

// A secret that the KMS has encrypted. Values are encrypted with keys that are derived from it.
struct WrappedSeed {
  enum class Type : uint8_t {
    kKey = 0,  // it is the key itself; only read
    kSeed = 1,
  };

  Type type = Type::kSeed;
  std::string key_id{}, ciphertext{};
  std::map<std::string, std::string> annotations{};

  auto operator<=>(const WrappedSeed&) const = default;

  // Each takes a message of kms.proto that has annotations.
  void TakeAnnotationsOf(const auto& message) {
    for (const auto& entry : message.annotations()) annotations[entry.key()] = entry.value();
  }
  void AddAnnotationsTo(auto& message) const {
    for (const auto& [key, value] : annotations) {
      auto* entry = message.add_annotations();
      entry->set_key(key);
      entry->set_value(value);
    }
  }
  absl::Status Validate() const;
};

absl::Status ValidateKmsKeyId(std::string_view key_id);

struct KmsEnvelope {
  // INVALID_ARGUMENT.
  static absl::StatusOr<KmsEnvelope> Parse(std::string_view stored);
  // `seed` is what `wrapped` holds; `place` is the key in the store.
  static std::string Seal(const WrappedSeed& wrapped, std::string_view seed, std::string_view value,
                          std::string_view place);
  absl::StatusOr<std::string> Open(std::string_view seed, std::string_view place) const;

  WrappedSeed wrapped;
  std::string data;
};

}  // namespace pintle::server::kube
