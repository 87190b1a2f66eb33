#include "server/archive/format/keys.h"

#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/advice.h"
#include "base/bounded_json.h"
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
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> lines, ReadSettingLines(path));
  if (nlohmann::json file = base::ParseJson(absl::StrJoin(lines, "\n"));
      file.contains("pintle-keyring")) {
    if (!file.contains("archive-keys")) return keys;
    lines.clear();
    for (const nlohmann::json& key : file["archive-keys"])
      lines.push_back(key.is_string() ? key.get<std::string>() : key.dump());
  }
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
