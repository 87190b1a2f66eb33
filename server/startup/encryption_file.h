// EncryptionFile: the file of --api-encryption-provider-config, read at the start and, where that
// is wanted, whenever it changes.
//
// A new text that cannot be used is named in the log, once, and the old one stays in force. Owner:
// the server. Threads: LookAgain() one at a time.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/kube/storage/encryption/encryption.h"

namespace pintle::server {

class EncryptionFile {
 public:
  // Null without a path. Errors: one line for the operator, with the flag and the file.
  static absl::StatusOr<std::shared_ptr<EncryptionFile>> Open(const std::string& path);

  std::shared_ptr<const kube::Encryption> encryption() const { return encryption_; }
  void LookAgain();

 private:
  EncryptionFile(std::string path, std::string text, kube::EncryptionRules rules);

  const std::string path_;
  std::string text_;  // that was looked at last
  const std::shared_ptr<kube::Encryption> encryption_;
};

}  // namespace pintle::server
