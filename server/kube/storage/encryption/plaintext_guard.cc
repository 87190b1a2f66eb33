#include "server/kube/storage/encryption/plaintext_guard.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "base/status_macros.h"
#include "object/text.h"
#include "server/kube/storage/encryption/encryption.h"
#include "server/kube/storage/encryption/sealed.h"
#include "server/replica/clock.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kSecretsPrefix = "/registry/secrets/";
constexpr int64_t kMaxSampledKeys = 10'000;
constexpr size_t kSampleSize = 8;

std::set<std::string> DrawSample(const std::vector<kv::EncodedKeyValue>& encoded) {
  std::vector<kv::KeyValueView> pairs(encoded.size());
  for (size_t i = 0; i < encoded.size(); ++i) kv::ParseKeyValue(*encoded[i], pairs[i]);
  const size_t size = std::min(kSampleSize, pairs.size());
  std::set<std::string> keys;
  for (size_t i = 0; i < size; ++i) keys.emplace(pairs[i * pairs.size() / size].key);
  std::ranges::partial_sort(pairs, pairs.begin() + static_cast<std::ptrdiff_t>(size),
                            std::greater(), &kv::KeyValueView::mod_revision);
  for (size_t i = 0; i < size; ++i) keys.emplace(pairs[i].key);
  return keys;
}

struct DecryptionSample {
  size_t keys = 0;  // from which the sample was drawn
  size_t unreadable = 0;
  bool has_plaintext = false;
};

// Reads 16 values at most: the newest among the first `max_keys`, and some spread over them.
// Damaged ones are skipped, and are an error only if no other is left to judge by.
absl::StatusOr<DecryptionSample> SampleDecryption(const kv::ReadView& view, std::string_view prefix,
                                                  const EncryptionRules* rules,
                                                  int64_t max_keys = kMaxSampledKeys) {
  std::string end(prefix);
  ++end.back();
  PINTLE_ASSIGN_OR_RETURN(const kv::RangeResult listed,
                          view.Range({.range = {std::string(prefix), end},
                                      .limit = max_keys,
                                      .keys_only = true,
                                      .skip_count = true}));
  const ValueKeys* const keys = rules == nullptr ? nullptr : rules->For(prefix);
  DecryptionSample sample{.keys = listed.kvs.size()};
  const std::set<std::string> drawn = DrawSample(listed.kvs);
  size_t damaged = 0;
  for (const std::string& key : drawn) {
    const absl::StatusOr<kv::RangeResult> found = view.Range({.range = {key, ""}});
    if (absl::IsDataLoss(found.status()) && ++damaged < drawn.size()) continue;
    PINTLE_RETURN_IF_ERROR(found.status());
    kv::KeyValueView pair;
    if (found->kvs.empty() || !kv::ParseKeyValue(*found->kvs.front(), pair)) continue;
    const absl::Status opened =
        keys == nullptr ? absl::OkStatus() : keys->Open(pair.value, pair.key).status();
    if (keys == nullptr ? IsSealed(pair.value) : !opened.ok() && !IsSeedPending(opened))
      ++sample.unreadable;
    if (!IsSealed(pair.value)) sample.has_plaintext = true;
  }
  return sample;
}

// If encryption has been on ever since it began, the oldest object tells whether all are encrypted.
// If it was off for a while in between, only the sample can tell.
absl::StatusOr<bool> HasUnencryptedObject(const kv::ReadView& view, std::string_view prefix,
                                          const EncryptionRules* rules,
                                          const DecryptionSample& sample) {
  const ValueKeys* const keys = rules == nullptr ? nullptr : rules->For(prefix);
  if (keys == nullptr || keys->KeyIds().front() == "identity") return false;
  if (sample.has_plaintext) return true;
  std::string end(prefix);
  ++end.back();
  const absl::StatusOr<kv::RangeResult> oldest = view.Range({.range = {std::string(prefix), end},
                                                             .limit = 1,
                                                             .sort_order = kv::SortOrder::kAscend,
                                                             .sort_target = kv::SortTarget::kMod});
  if (absl::IsDataLoss(oldest.status())) return false;  // damage has a finding of its own
  PINTLE_RETURN_IF_ERROR(oldest.status());
  kv::KeyValueView pair;
  return !oldest->kvs.empty() && kv::ParseKeyValue(*oldest->kvs.front(), pair) &&
         !IsSealed(pair.value);
}

}  // namespace

absl::StatusOr<EncryptionFindings> ExamineEncryption(const kv::ReadView& view,
                                                     const EncryptionRules* rules) {
  constexpr int kMaxPrefixes = 1000;
  EncryptionFindings found;
  std::string from = "/registry/";
  for (int i = 0; i < kMaxPrefixes; ++i) {
    PINTLE_ASSIGN_OR_RETURN(
        const kv::RangeResult next,
        view.Range(
            {.range = {from, "/registry0"}, .limit = 1, .keys_only = true, .skip_count = true}));
    kv::KeyValueView pair;
    if (next.kvs.empty() || !kv::ParseKeyValue(*next.kvs.front(), pair)) break;
    const std::string_view prefix = ResourcePrefixOf(pair.key);
    // What belongs to no resource is skipped a directory at a time.
    const size_t slash = pair.key.rfind('/');
    if (prefix.empty()) {
      from = slash + 1 == std::size("/registry") ? std::string(pair.key) + '\0'
                                                 : StrCat(pair.key.substr(0, slash), "0");
      continue;
    }
    from = StrCat(prefix.substr(0, prefix.size() - 1), "0");
    PINTLE_ASSIGN_OR_RETURN(
        const DecryptionSample sample,
        SampleDecryption(view, prefix, rules, prefix == kSecretsPrefix ? kMaxSampledKeys : 2));
    if (sample.unreadable > 0) found.unreadable.emplace_back(prefix);
    PINTLE_ASSIGN_OR_RETURN(const bool has_plaintext,
                            HasUnencryptedObject(view, prefix, rules, sample));
    if (has_plaintext) found.plaintext.emplace_back(prefix);
  }
  return found;
}

absl::Status PlaintextGuard::Check(std::string_view key, const ViewSource& view) {
  const std::string_view prefix = ResourcePrefixOf(key);
  if (prefix.empty()) return absl::OkStatus();
  const absl::Time now = replica::SteadyClock().Now();
  std::optional<bool> is_encrypted = outcomes_.With([&](const Outcomes& outcomes) {
    const auto found = outcomes.find(prefix);
    const bool is_valid = found != outcomes.end() && now < found->second.valid_until;
    return is_valid ? std::optional(found->second.is_encrypted) : std::nullopt;
  });
  if (!is_encrypted) {
    absl::StatusOr<DecryptionSample> sample = SampleDecryption(*view(), prefix, nullptr);
    // A compaction has overtaken the view.
    if (!sample.ok()) sample = SampleDecryption(*view(), prefix, nullptr);
    PINTLE_RETURN_IF_ERROR(sample.status());
    is_encrypted = sample->unreadable > 0;
    // Sampling then takes under 0.1% of the time. Secrets are sampled as often as that allows.
    const bool is_urgent = prefix == kSecretsPrefix || *is_encrypted;
    const Outcome outcome{
        now + absl::Milliseconds(sample->keys) + absl::Seconds(is_urgent ? 0 : 10), *is_encrypted};
    outcomes_.With([&](Outcomes& outcomes) {
      if (outcomes.size() >= kMaxResources) outcomes.clear();
      outcomes.insert_or_assign(std::string(prefix), outcome);
    });
  }
  if (!*is_encrypted) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat("the objects in ", prefix,
             " are encrypted, but this member has no encryption configuration for them, and does "
             "not store plaintext there: check --api-encryption-provider-config"));
}

}  // namespace pintle::server::kube
