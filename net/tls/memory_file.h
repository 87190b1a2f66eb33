// MemoryFile: a text under a path, for who reads files only (net/tls/tls_policy.h). It is nowhere
// on a disk, and gone with the object.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace pintle::net {

class MemoryFile {
 public:
  // Null: out of memory, or of file descriptors.
  static std::shared_ptr<MemoryFile> Of(std::string_view text);
  ~MemoryFile();
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  const std::string& path() const { return path_; }

 private:
  explicit MemoryFile(int file);

  const int file_;
  const std::string path_;
};

}  // namespace pintle::net
