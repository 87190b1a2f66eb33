// ObjectDecoder: from a stored value, whichever API server wrote it, to its object.
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "server/undo/history/object_keys.h"

namespace pintle::server::kube {
class Encryption;
}  // namespace pintle::server::kube

namespace pintle::server::undo {

class ObjectDecoder {
 public:
  // `encryption`: null if no keys are given.
  explicit ObjectDecoder(ObjectKeys keys = {},
                         std::shared_ptr<const kube::Encryption> encryption = nullptr)
      : keys_(std::move(keys)), encryption_(std::move(encryption)) {}

  struct Decoded {
    nlohmann::json object;
    std::string lost_field;   // of a newer release than Pintle's; empty: none
    bool is_foreign = false;  // kube-apiserver has written it
  };
  // `key` is as stored: the encryption authenticates it.
  // PERMISSION_DENIED: it is encrypted, and no key fits. DATA_LOSS: it is no object.
  absl::StatusOr<Decoded> Decode(const std::string& key, std::string value) const;

  // Only decrypts it.
  absl::StatusOr<std::string> Plaintext(const std::string& key, std::string value) const;
  // Also true if it cannot be decrypted.
  bool MayBeFromKubeApiserver(const std::string& key, const std::string& value) const;

 private:
  ObjectKeys keys_;
  std::shared_ptr<const kube::Encryption> encryption_;
};

}  // namespace pintle::server::undo
