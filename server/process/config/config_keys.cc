#include "server/process/config/config_keys.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "base/edit_distance.h"
#include "object/text.h"

namespace pintle::server {
namespace {

constexpr size_t kFarKeyDistance = 100;

// "--ETCD_archiveKey.file" → {"archive", "key", "file"}
std::vector<std::string> WordsOfKey(std::string_view name) {
  std::vector<std::string> words(1);
  char before = 0;
  for (const char c : name.substr(0, kFarKeyDistance)) {
    if (!absl::ascii_isalnum(c) || (absl::ascii_isupper(c) && absl::ascii_islower(before)))
      words.emplace_back();
    if (absl::ascii_isalnum(c)) words.back() += absl::ascii_tolower(c);
    before = c;
  }
  std::erase(words, "");
  if (words.size() > 1 && (words[0] == "etcd" || words[0] == "pintle")) words.erase(words.begin());
  return words;
}

size_t KeyDistance(const std::string& letters, std::string_view known) {
  const auto distance_to = [&letters](std::string_view name) {
    return base::EditDistance(letters, Join(WordsOfKey(name), ""), kFarKeyDistance);
  };
  // A single word such as "enabled" says too little to be taken for "api-enabled".
  const bool may_lack_prefix = known.starts_with("api-") && Contains(known.substr(4), "-");
  return std::min(distance_to(known),
                  may_lack_prefix ? distance_to(known.substr(4)) : kFarKeyDistance);
}

bool IsTypo(size_t distance, size_t length) { return distance <= (length < 8 ? 1U : 2U); }

bool MisspellsOwnFlag(std::string_view name) {
  const Flag& nearest = FlagNearestTo(name);
  const std::string letters = Join(WordsOfKey(name), "");
  return IsOwnFlag(nearest) && IsTypo(KeyDistance(letters, nearest.name), letters.size());
}

}  // namespace

bool IsOwnFlag(const Flag& flag) {
  return flag.section == "Kubernetes API" || flag.section == "Pintle-specific";
}

std::string_view NearestKey(std::string_view name, const std::vector<std::string_view>& names) {
  const std::string letters = Join(WordsOfKey(name), "");
  return std::ranges::min(names, {},
                          [&letters](std::string_view each) { return KeyDistance(letters, each); });
}

const Flag& FlagNearestTo(std::string_view name) {
  std::vector<std::string_view> names;
  for (const Flag& flag : Flags()) names.push_back(flag.name);
  // On a tie, etcd's flag wins, because it is listed first.
  return *FindFlag(NearestKey(name, names));
}

const Flag* MisspeltFlag(std::string_view name) {
  return FindFlag(NearestName(name, {FlagNearestTo(name).name}));
}

bool IsNearOwnFlag(std::string_view name) {
  const std::vector<std::string> words = WordsOfKey(name);
  if (words.empty()) return false;
  if (words[0] == "api" && words.size() > 1 && words.back() != "version") return true;
  for (const std::string& word : words) {
    for (const std::string_view own :
         {"admission", "apiserver", "archive", "audit", "encryption", "keyring", "oidc"}) {
      if (word == own || (own.size() > 5 && base::EditDistance(word, own, 2) < 2)) return true;
    }
  }
  return MisspellsOwnFlag(name);
}

}  // namespace pintle::server
