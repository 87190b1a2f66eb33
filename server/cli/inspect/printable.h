// Printable: foreign bytes as text for a terminal, escaped as in C, and cut after 200 of them.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "absl/strings/escaping.h"

namespace pintle::server::cli::inspect {

inline std::string Printable(std::string_view bytes) {
  constexpr size_t kMostBytes = 200;
  const std::string text = absl::CHexEscape({bytes.data(), std::min(bytes.size(), kMostBytes)});
  return bytes.size() > kMostBytes ? text + "…" : text;
}

}  // namespace pintle::server::cli::inspect
