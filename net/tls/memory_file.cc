#include "net/tls/memory_file.h"

#include <sys/mman.h>
#include <unistd.h>

#include "net/io/concat.h"

namespace pintle::net {

MemoryFile::MemoryFile(int file) : file_(file), path_(Concat("/proc/self/fd/", file)) {}

MemoryFile::~MemoryFile() { close(file_); }

std::shared_ptr<MemoryFile> MemoryFile::Of(std::string_view text) {
  const int file = memfd_create("pintle", MFD_CLOEXEC);
  if (file < 0) return nullptr;
  std::shared_ptr<MemoryFile> made(new MemoryFile(file));
  if (write(file, text.data(), text.size()) != static_cast<ssize_t>(text.size())) return nullptr;
  return made;
}

}  // namespace pintle::net
