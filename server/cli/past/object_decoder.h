// ObjectDecoder: from a stored value, whichever API server wrote it, to its object.
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "server/cli/past/object_keys.h"
#include "server/process/startup/encryption_file.h"

namespace pintle::server::cli {

class ObjectDecoder {
 public:
  // `encryption_file`: an EncryptionConfiguration; may be empty.
  static absl::StatusOr<ObjectDecoder> Open(const std::string& encryption_file,
                                            const ObjectKeys& keys = {});

  struct Decoded {
    nlohmann::json object;
    std::string lost_field;  // of a newer release than Pintle's; empty: none
  };
  // `key` is as stored: the encryption authenticates it.
  // PERMISSION_DENIED: it is encrypted, and no key fits. DATA_LOSS: it is no object.
  absl::StatusOr<Decoded> Decode(const std::string& key, std::string value) const;

  // Only decrypts it.
  absl::StatusOr<std::string> Plaintext(const std::string& key, std::string value) const;

 private:
  ObjectKeys keys_;
  std::shared_ptr<EncryptionFile> encryption_;
};

}  // namespace pintle::server::cli
