#include "server/storage/store/state_table.h"

#include <algorithm>

#include "base/byte_codec.h"
#include "kv/record/record.h"

namespace pintle::server::storage {

void StateTable::AppendPair(std::string& out, std::string_view key, std::string_view value) {
  base::AppendVarint(out, key.size());
  out.append(key);
  base::AppendVarint(out, value.size());
  out.append(value);
}

StateTable StateTable::With(const StateChanges& changes) const {
  StateTable merged;
  merged.encoded_.reserve(encoded_.size());
  merged.offsets_.reserve(offsets_.size() + changes.size());
  auto next = offsets_.begin();
  const auto offset_of = [this](auto at) { return at == offsets_.end() ? encoded_.size() : *at; };
  const auto copy_up_to = [&](auto end) {
    const size_t from = offset_of(next);
    for (; next != end; ++next) merged.offsets_.push_back(merged.encoded_.size() + *next - from);
    merged.encoded_.append(encoded_, from, offset_of(end) - from);
  };
  for (const auto& [key, value] : changes) {
    copy_up_to(LowerBound(key));
    if (next != offsets_.end() && PairAt(*next).first == key) ++next;
    if (value == nullptr) continue;
    merged.offsets_.push_back(merged.encoded_.size());
    AppendPair(merged.encoded_, key, *value);
  }
  copy_up_to(offsets_.end());
  return merged;
}

std::pair<std::string_view, std::string_view> StateTable::PairAt(size_t offset) const {
  base::ByteReader reader(encoded().substr(offset));
  std::pair<std::string_view, std::string_view> pair;
  reader.TakeDelimited(pair.first);
  reader.TakeDelimited(pair.second);
  return pair;
}

std::vector<size_t>::const_iterator StateTable::LowerBound(std::string_view key) const {
  return std::ranges::lower_bound(offsets_, key, {},
                                  [this](size_t offset) { return PairAt(offset).first; });
}

absl::StatusOr<std::string> StateTable::Get(std::string_view key) const {
  const auto at = LowerBound(key);
  if (at == offsets_.end() || PairAt(*at).first != key) return kv::KeyNotFound(key);
  return std::string(PairAt(*at).second);
}

absl::Status StateTable::Scan(
    std::string_view first, std::string_view last,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  for (auto at = LowerBound(first); at != offsets_.end(); ++at) {
    const auto [key, value] = PairAt(*at);
    if (key >= last || !visit(key, value)) break;
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::storage
