// The stored form of a value under KMS v2, as kube-apiserver writes it. Pure; any thread.
// Source: k8s.io/apiserver, pkg/storage/value/encrypt/envelope/kmsv2/v2/api.proto.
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

  // An entry of a protobuf map.
  void AddAnnotation(std::string_view entry);
  void AppendAnnotations(uint32_t field, std::string& message) const;
  absl::Status Validate() const;
};

absl::Status ValidateKmsKeyId(std::string_view key_id);

struct KmsEnvelope {
  // INVALID_ARGUMENT. The result points into `stored`.
  static absl::StatusOr<KmsEnvelope> Parse(std::string_view stored);
  // `seed` is what `wrapped` holds; `place` is the key in the store.
  static std::string Seal(const WrappedSeed& wrapped, std::string_view seed, std::string_view value,
                          std::string_view place);
  absl::StatusOr<std::string> Open(std::string_view seed, std::string_view place) const;

  WrappedSeed wrapped;
  std::string_view data;
};

}  // namespace pintle::server::kube
