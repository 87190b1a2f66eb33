#include "server/kube/openapi/base64.h"

#include <utility>

#include "absl/strings/ascii.h"

namespace pintle::server::kube {

absl::Status CanonicalBase64(std::string& text) {
  std::string clean;
  clean.reserve(text.size());
  size_t padding = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\r' || c == '\n') continue;
    const bool fits = c == '=' ? clean.size() % 4 >= 2 && ++padding <= 2
                               : padding == 0 && (absl::ascii_isalnum(c) || c == '+' || c == '/');
    if (!fits) {
      return absl::InvalidArgumentError("illegal base64 data at input byte " + std::to_string(i));
    }
    clean.push_back(c);
  }
  if (clean.size() % 4 != 0) {
    return absl::InvalidArgumentError("illegal base64 data at input byte " +
                                      std::to_string(text.size()));
  }
  text = std::move(clean);
  return absl::OkStatus();
}

}  // namespace pintle::server::kube
