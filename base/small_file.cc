#include "base/small_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"

namespace pintle::base {
namespace {

absl::Status ReadUpTo(const std::string& path, size_t max_bytes, std::string& text) {
  std::ifstream file(path, std::ios::binary);
  std::array<char, 4096> chunk{};
  while (file && text.size() < max_bytes) {
    file.read(chunk.data(), chunk.size());
    text.append(chunk.data(), std::min<size_t>(file.gcount(), max_bytes - text.size()));
  }
  if (file.is_open() && !file.bad()) return absl::OkStatus();
  const std::string why = absl::AsciiStrToLower(std::strerror(errno));
  return absl::InvalidArgumentError(
      absl::StrCat(file.is_open() ? "read " : "open ", path, ": ", why));
}

}  // namespace

absl::StatusOr<std::string> ReadSmallFile(const std::string& path, size_t max_bytes) {
  std::string text;
  PINTLE_RETURN_IF_ERROR(ReadUpTo(path, max_bytes + 1, text));
  if (text.size() <= max_bytes) return text;
  return absl::InvalidArgumentError(absl::StrCat(path, ": larger than ", max_bytes, " bytes"));
}

std::string ReadOrEmpty(const std::string& path) {
  std::string text;
  ReadUpTo(path, kMaxSmallFileBytes, text).IgnoreError();
  return text;
}

absl::Status CheckReadable(const std::string& path) {
  std::string nothing;
  return ReadUpTo(path, 0, nothing);
}

}  // namespace pintle::base
