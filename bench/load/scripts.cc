#include "bench/load/scripts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "base/byte_codec.h"
#include "bench/load/messages.h"

namespace pintle::bench {
namespace {

constexpr size_t kBlockBytes = size_t{1} << 20;
constexpr int64_t kNamespaces = 20;
constexpr std::string_view kHexDigits = "0123456789abcdef";
constexpr size_t kMinIdentifierDigits = 8;

class PutScript final : public ClientScript {
 public:
  PutScript(const Options& options, int client)
      : keys_(options.keys),
        random_(options.seed * 1000003 + static_cast<uint64_t>(client)),
        values_(options, random_()) {}
  std::string path() const override { return "/etcdserverpb.KV/Put"; }
  std::string NextRequest() override {
    return PutMessage(KeyName(static_cast<int64_t>(random_() % static_cast<uint64_t>(keys_))),
                      values_.Next());
  }
  void OnReply(std::string_view) override {}

 private:
  int64_t keys_;
  std::mt19937_64 random_;
  Values values_;
};

class RangeScript final : public ClientScript {
 public:
  RangeScript(const Options& options, int client)
      : options_(options), random_(options.seed * 1000003 + static_cast<uint64_t>(client)) {}
  std::string path() const override { return "/etcdserverpb.KV/Range"; }
  std::string NextRequest() override {
    const int64_t span = options_.closed_range ? options_.range_limit * kNamespaces : 0;
    const auto starts = static_cast<uint64_t>(std::max<int64_t>(options_.keys - span, 1));
    const auto first = static_cast<int64_t>(random_() % starts);
    const std::string key = KeyName(first);
    if (options_.range_limit == 1) return RangeMessage(key, "", 0, options_.serializable);
    const std::string end = options_.closed_range ? KeyName(first + span) : "/registry0";
    return RangeMessage(key, end, options_.range_limit, options_.serializable);
  }
  void OnReply(std::string_view) override {}

 private:
  const Options& options_;
  std::mt19937_64 random_;
};

// Updates its own share of the keys as kube-apiserver does: guarded by the revision that it saw
// last.
class TxnScript final : public ClientScript {
 public:
  TxnScript(const Options& options, int client, std::span<const int64_t> revisions)
      : random_(options.seed * 1000003 + static_cast<uint64_t>(client)),
        values_(options, random_()) {
    for (int64_t key = client; key < std::max<int64_t>(options.keys, client + 1);
         key += options.clients) {
      keys_.emplace_back(KeyName(key),
                         key < std::ssize(revisions) ? revisions[static_cast<size_t>(key)] : 0);
    }
  }
  std::string path() const override { return "/etcdserverpb.KV/Txn"; }
  std::string NextRequest() override {
    current_ = random_() % keys_.size();
    const bool conflict = random_() % 100 == 0;  // so that the else-branch runs too
    return GuardedPutMessage(keys_[current_].first, values_.Next(),
                             keys_[current_].second + (conflict ? 1 : 0));
  }
  void OnReply(std::string_view reply) override {
    keys_[current_].second =
        TxnSucceeded(reply) ? HeaderRevision(reply) : ModRevisionOfFirstKv(reply);
  }

 private:
  std::mt19937_64 random_;
  Values values_;
  std::vector<std::pair<std::string, int64_t>> keys_;  // and the revision last seen
  size_t current_ = 0;
};

class WatchedPutScript final : public ClientScript {
 public:
  WatchedPutScript(const Options& options, int client)
      : values_(options, options.seed * 1000003 + static_cast<uint64_t>(client)) {}
  std::string path() const override { return "/etcdserverpb.KV/Put"; }
  std::string NextRequest() override {
    std::string value;
    base::AppendFixed64(value, static_cast<uint64_t>(absl::GetCurrentTimeNanos()));
    return PutMessage(WatchedKey(), value + values_.Next());
  }
  void OnReply(std::string_view) override {}

 private:
  Values values_;
};

}  // namespace

std::string KeyName(int64_t i) {
  return absl::StrFormat("/registry/pods/namespace-%02d/my-app-7d4b9c6f5-%010d", i % kNamespaces,
                         i);
}

Values::Values(const Options& options, uint64_t seed)
    : bytes_(options.value_bytes), random_(seed), template_(options.value_template) {
  for (size_t at = 0; at < template_.size(); ++at) {
    const size_t end = std::min(template_.find_first_not_of(kHexDigits, at), template_.size());
    if (end - at >= kMinIdentifierDigits) identifiers_.push_back({at, end - at});
    at = end;
  }
  if (!template_.empty()) return;
  block_.resize(kBlockBytes + bytes_);
  for (size_t i = 0; i + 8 <= block_.size(); i += 8) {
    const uint64_t word = random_();
    std::copy_n(reinterpret_cast<const char*>(&word), 8, block_.data() + i);
  }
}

std::string Values::Next() {
  if (template_.empty()) return block_.substr(random_() % kBlockBytes, bytes_);
  std::string value(template_);
  const uint64_t shifts = random_();
  for (const Identifier& identifier : identifiers_) {
    for (size_t i = 0; i < identifier.size; ++i) {
      char& digit = value[identifier.offset + i];
      const auto number = static_cast<uint64_t>(digit <= '9' ? digit - '0' : digit - 'a' + 10);
      digit = kHexDigits[(number + (shifts >> (i % 16 * 4))) % 16];
    }
  }
  return value;
}

std::string WatchedKey() { return "/registry/pods/default/watched"; }

absl::Time SendTimeOf(std::string_view value) {
  base::ByteReader reader(value);
  uint64_t nanos = 0;
  return reader.TakeFixed64(nanos) ? absl::FromUnixNanos(static_cast<int64_t>(nanos))
                                   : absl::InfinitePast();
}

std::unique_ptr<ClientScript> MakePutScript(const Options& options, int client) {
  return std::make_unique<PutScript>(options, client);
}
std::unique_ptr<ClientScript> MakeRangeScript(const Options& options, int client) {
  return std::make_unique<RangeScript>(options, client);
}
std::unique_ptr<ClientScript> MakeTxnScript(const Options& options, int client,
                                            std::span<const int64_t> revisions) {
  return std::make_unique<TxnScript>(options, client, revisions);
}
std::unique_ptr<ClientScript> MakeWatchedPutScript(const Options& options, int client) {
  return std::make_unique<WatchedPutScript>(options, client);
}

}  // namespace pintle::bench
