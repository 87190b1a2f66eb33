#include "server/kube/authentication/static_tokens.h"

#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/crypto/digest.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

// One line of comma separated values; what stands in quotes may have commas, and "" for a quote.
absl::StatusOr<std::vector<std::string>> CsvFields(std::string_view line) {
  std::vector<std::string> fields(1);
  bool quoted = false;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (c == '"' && quoted && i + 1 < line.size() && line[i + 1] == '"') {
      fields.back() += line[++i];
    } else if (c == '"') {
      if (!quoted && !fields.back().empty())
        return absl::InvalidArgumentError("bare \" in non-quoted-field");
      quoted = !quoted;
    } else if (c == ',' && !quoted) {
      if (i == 0 || line[i - 1] != '"') fields.back() = std::string(Trim(fields.back()));
      fields.emplace_back();
    } else if (quoted || !fields.back().empty() || c != ' ') {
      fields.back() += c;
    }
  }
  if (quoted) return absl::InvalidArgumentError("unterminated quote");
  return fields;
}

absl::StatusOr<User> StaticTokenUser(const std::vector<std::string>& fields) {
  if (fields.size() < 3)
    return absl::InvalidArgumentError(
        "expected token,user,uid,\"group1,group2\", with commas between them");
  if (fields[0].empty()) return absl::InvalidArgumentError("the token is empty");
  User user{fields[1], fields[2]};
  if (user.name.empty()) return absl::InvalidArgumentError("the user is empty");
  if (fields.size() > 3) {
    for (const std::string_view group : Split(fields[3], ',')) {
      if (!Trim(group).empty()) user.groups.emplace_back(Trim(group));
    }
  }
  user.groups.emplace_back(kAuthenticatedGroup);
  return user;
}

}  // namespace

absl::StatusOr<StaticTokens> StaticTokens::Parse(std::string_view text) {
  StaticTokens tokens;
  int number = 0;
  PINTLE_ASSIGN_OR_RETURN(const std::string lines, base::DecodeText(text));
  for (std::string_view line : Split(lines, '\n')) {
    ++number;
    line = Trim(line);
    if (line.find_first_not_of(", ") == std::string_view::npos || line.starts_with('#')) continue;
    const absl::StatusOr<std::vector<std::string>> fields = CsvFields(line);
    const absl::StatusOr<User> user = fields.ok() ? StaticTokenUser(*fields) : fields.status();
    if (!user.ok()) {
      const std::string why(user.status().message());
      return absl::InvalidArgumentError(StrCat("line ", number, ": ", why));
    }
    const bool first =
        tokens.users_
            .insert_or_assign(crypto::Sha256(fields->front()), std::make_shared<User>(*user))
            .second;
    if (!first)
      base::LogWarning("line {} of the token file repeats a token, and replaces it", number);
  }
  return tokens;
}

UserPtr StaticTokens::Find(const std::string& token) const {
  if (users_.empty()) return nullptr;
  const auto found = users_.find(crypto::Sha256(token));
  return found == users_.end() ? nullptr : found->second;
}

}  // namespace pintle::server::kube
