// Reads a file of settings, which may be a pipe. Errors: INVALID_ARGUMENT, with the path.
#pragma once

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"

namespace pintle::base {

inline absl::StatusOr<std::string> ReadSmallFile(const std::string& path, size_t max_bytes) {
  std::ifstream file(path, std::ios::binary);
  std::string text;
  std::array<char, 4096> chunk{};
  while (text.size() < max_bytes && file.read(chunk.data(), chunk.size()).gcount() > 0)
    text.append(chunk.data(), static_cast<size_t>(file.gcount()));
  if (!file.is_open() || file.bad())
    return absl::InvalidArgumentError(absl::StrCat("open ", path, ": ", std::strerror(errno)));
  if (text.size() >= max_bytes) return absl::InvalidArgumentError(path + " is too large");
  return text;
}

}  // namespace pintle::base
