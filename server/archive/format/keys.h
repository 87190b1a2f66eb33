// Keys: those of --archive-key-file. The first encrypts, and all decrypt. A plain value.
#pragma once
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server::archive {

struct Keys {
  struct Key {
    std::string id;  // does not reveal the secret
    std::string secret;
  };

  // One key a line, as 32 bytes in base64; '#' begins a comment. An empty path gives no keys.
  // The file may also be a keyring, which has no keys if it is from release 1.3.0 or earlier.
  // Errors hold no secrets.
  static absl::StatusOr<Keys> Read(const std::string& path);
  // `secret`: 32 bytes.
  void Add(const std::string& secret);

  // Empty: files are not encrypted.
  std::string writing_id() const { return all.empty() ? "" : all.front().id; }

  std::vector<Key> all;
  // Whoever can write to the bucket can make an unencrypted file, so keys reject those by default.
  bool accepts_unencrypted = false;
};

}  // namespace pintle::server::archive
