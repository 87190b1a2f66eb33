#include "server/archive/writer/run_group.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"

namespace pintle::server::archive {
namespace {

std::optional<std::string> UnionOfKeyLists(const Contents& run) {
  absl::flat_hash_map<std::string, bool> has_deletion;
  std::string key;
  const auto add = [&](const ListedKey& listed) {
    has_deletion[key.assign(listed.key)] |= listed.has_deletion;
    return true;
  };
  if (!ForEachEntry(run.entries, [&](auto, auto list) { return ForEachListedKey(list, add); }))
    return std::nullopt;
  std::vector<ListedKey> keys;
  keys.reserve(has_deletion.size());
  for (const auto& each : has_deletion) keys.push_back({each.first, each.second});
  return EncodeKeyList(std::move(keys));
}

}  // namespace

std::optional<RunGroup> RunGroup::Plan(const std::vector<IndexName>& indexes, int64_t after,
                                       size_t size) {
  for (const IndexName& index : indexes) {
    if (index.kind == IndexKind::kGroup) after = std::max(after, index.range.last);
  }
  RunGroup group;
  for (const IndexName& index : indexes) {
    // A group is named after its last run, so one of older runs would have format 1.
    if (index.kind != IndexKind::kRun || index.range.last <= after || !index.range.has_epoch())
      continue;
    if (index.range.first > after + 1) {
      if (group.runs_.size() > 1) return group;  // a gap ends it early
      group.runs_.clear();
    }
    group.runs_.push_back(index.range);
    after = index.range.last;
    if (group.runs_.size() == size) return group;
  }
  return std::nullopt;
}

absl::Status RunGroup::Step(ArchiveFiles& files, const std::string& series, uint64_t writer) {
  PINTLE_CHECK(!is_done(), "a step has a run to read");
  const IndexName name{IndexKind::kRun, runs_.front()};
  runs_.pop_front();
  last_revision_ = name.range.last;
  const std::string path = IndexPath(series, name);
  PINTLE_ASSIGN_OR_RETURN(const Contents run, files.Read(path));
  const std::optional<std::string> keys = UnionOfKeyLists(run);
  if (!keys || run.key_id != files.keys().writing_id() || !index_.AgreesWith(name.range, run, {}))
    return CorruptFile(path, "does not fit the others");
  index_.AddPart(name.range, run, *keys);
  if (index_.has_values()) PINTLE_RETURN_IF_ERROR(AddValues(files, ValuesPath(series, name)));
  if (index_.is_full()) runs_.clear();
  return is_done() ? index_.Write(files, series, IndexKind::kGroup, writer) : absl::OkStatus();
}

absl::Status RunGroup::AddValues(const ArchiveFiles& files, const std::string& path) {
  const absl::StatusOr<Contents> values = files.Read(path);
  if (absl::IsUnavailable(values.status())) return values.status();
  const bool is_usable = values.ok() && values->key_id == files.keys().writing_id();
  const auto records = is_usable ? RecordsOf(values->entries) : std::nullopt;
  if (records) index_.AddValues(*records);
  if (!records || index_.is_full()) index_.DropValues();
  return absl::OkStatus();
}

}  // namespace pintle::server::archive
