// EncryptionFile: the file of --api-encryption-provider-config, read at the start and, where that
// is wanted, whenever it changes.
//
// Owner: the server. Threads: Reload() one at a time.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/kube/storage/encryption/encryption.h"

namespace pintle::server {

class EncryptionFile {
 public:
  // Null without a path. Errors: one line for the operator, with the flag and the file.
  static absl::StatusOr<std::shared_ptr<EncryptionFile>> Open(const std::string& path,
                                                              const HostPaths& host_paths = {});

  std::shared_ptr<const kube::Encryption> encryption() const { return encryption_; }
  // Starts asking its KMS plugins for keys to write with. A command that only reads needs none.
  void PrepareWrites();
  // On an error the previous rules stay. UNAVAILABLE: a new KMS plugin is not healthy yet.
  absl::Status Reload();

 private:
  EncryptionFile(std::string path, HostPaths host_paths, kube::EncryptionRules rules);

  const std::string path_;
  const HostPaths host_paths_;
  const std::shared_ptr<kube::Encryption> encryption_;
};

}  // namespace pintle::server
