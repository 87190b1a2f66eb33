// ValueKeys: the providers of one kind of objects, in the order of the configuration: how its
// values are encrypted, and which of them can be read.
//
// A stored value says how it was made: "k8s:enc:aescbc:v1:key1:" and the cipher's bytes. The first
// provider's first key writes; all of them read, so that a key can be rotated. `identity` is plain
// text. Immutable; any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/crypto/value_cipher.h"

namespace pintle::server::kube {

class KmsPlugin;
class Transformations;

struct ValueProvider {
  struct Key {
    std::string prefix;  // "key1:"
    std::shared_ptr<const crypto::ValueCipher> cipher;
    std::string id{};  // the same on every member that has this key; it does not reveal the key
  };

  std::string prefix;        // "k8s:enc:aescbc:v1:"; empty: identity
  std::vector<Key> keys;     // none for identity and KMS
  std::string no_key;        // what is said when none of them has the value's name
  KmsPlugin* kms = nullptr;  // outlives this
};

class ValueKeys {
 public:
  explicit ValueKeys(std::vector<ValueProvider> providers);  // at least one

  void Append(const std::vector<ValueProvider>& more);
  void CountIn(std::shared_ptr<Transformations> counts) { counts_ = std::move(counts); }

  // `place`: the key in the store. Only a KMS provider can fail, and no other then takes its place.
  absl::StatusOr<std::string> Seal(std::string value, std::string_view place) const;

  struct Opened {
    std::string value;
    bool is_stale = false;  // Seal would do it in another way, or with another key
  };
  // INVALID_ARGUMENT: no key opens it; the message is kube-apiserver's. With a KMS provider, also
  // IsSeedPending and IsSeedMissing (kms_plugin.h).
  absl::StatusOr<Opened> Open(std::string_view stored, std::string_view place) const;

  // The first one writes.
  std::vector<std::string> KeyIds() const;

 private:
  absl::StatusOr<std::string> Encrypt(std::string value, std::string_view place) const;
  absl::StatusOr<Opened> Decrypt(std::string_view stored, std::string_view place) const;

  std::vector<ValueProvider> providers_;
  std::shared_ptr<Transformations> counts_;  // may be null
};

}  // namespace pintle::server::kube
