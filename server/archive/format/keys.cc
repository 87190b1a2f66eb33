#include "server/archive/format/keys.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/crypto/digest.h"
#include "base/crypto/sealed.h"
#include "base/status_macros.h"
#include "server/archive/setting_lines.h"

namespace pintle::server::archive {

void Keys::Add(const std::string& secret) {
  constexpr size_t kIdBytes = 8;
  all.push_back({crypto::Sha256("pintle archive key " + secret).substr(0, kIdBytes), secret});
}

absl::StatusOr<Keys> Keys::Read(const std::string& path) {
  Keys keys;
  if (path.empty()) return keys;
  const auto invalid = [&](const std::string& what) {
    return base::WithAdvice(absl::FailedPreconditionError(absl::StrCat(path, ": ", what)),
                            "A key is one line, as `openssl rand -base64 32` prints it.");
  };
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, ReadSettingLines(path));
  for (size_t i = 0; i < lines.size(); ++i) {
    const std::string text = lines[i].substr(0, lines[i].find('#'));
    if (text.empty()) continue;
    std::string secret;
    if (!absl::Base64Unescape(text, &secret) || secret.size() != crypto::kSealingKeyBytes)
      return invalid(absl::StrCat("line ", i + 1, " is not a key"));
    keys.Add(secret);
  }
  if (keys.all.empty()) return invalid("it has no key");
  return keys;
}

}  // namespace pintle::server::archive
