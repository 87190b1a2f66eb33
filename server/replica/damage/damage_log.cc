#include "server/replica/damage/damage_log.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "kv/record/record.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kMaxLoggedKeys = 10;
constexpr size_t kMaxReportedKeyBytes = 1024;

// The key index alone answers this.
bool IsCurrentVersion(const kv::RecordOutline& record, const kv::ReadView& view) {
  const auto found = view.Range({.range = {record.key, {}}, .keys_only = true});
  kv::KeyValueView pair;
  return found.ok() && !found->kvs.empty() && kv::ParseKeyValue(*found->kvs.front(), pair) &&
         pair.mod_revision == record.revision.main;
}

std::string DescribeKeys(std::span<const DamageReport::Record> records) {
  if (records.empty()) return "unknown keys";
  std::string text;
  for (const auto& record : records.first(std::min(records.size(), kMaxLoggedKeys))) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", kv::Printable(record.key), " at revision ",
                    record.revision);
  }
  return records.size() > kMaxLoggedKeys ? text + " and others" : text;
}

}  // namespace

bool DamageLog::Found(const storage::DamagedSegment& segment, const MissingRecords& missing,
                      const kv::ReadView& view) {
  Entry& entry = entries_[segment.path];
  const bool is_news = segment.missing > entry.missing;
  entry = {.missing = segment.missing, .seen = true};
  for (const kv::RecordOutline& record : missing.known) {
    if (entry.records.size() == DamageReport::kMaxListed) break;
    entry.records.push_back({record.key.substr(0, kMaxReportedKeyBytes), record.revision.main,
                             IsCurrentVersion(record, view)});
  }
  Publish(view);
  if (!is_news) return false;
  base::LogError("{} is corrupt ({}); damaged records: {}, of {}", segment.path, segment.error,
                 segment.missing, DescribeKeys(entry.records));
  return true;
}

void DamageLog::Rewritten(const storage::DamagedSegment& segment) {
  entries_.erase(segment.path);
  if (!segment.error.empty())
    base::LogInfo("repaired {}; copied records: {}", segment.path, segment.copied.size());
}

void DamageLog::EndRound(const kv::ReadView& view) {
  std::erase_if(entries_, [](const auto& entry) { return !entry.second.seen; });
  for (auto& [path, entry] : entries_) entry.seen = false;
  Publish(view);
}

void DamageLog::Publish(const kv::ReadView& view) {
  DamageReport sum{.unknown_through = view.unknown_through()};
  for (const auto& [path, entry] : entries_) {
    if (entry.missing == 0) continue;
    sum.unreadable_records += entry.missing;
    if (sum.files.size() < DamageReport::kMaxListed) sum.files.push_back(path);
    for (const DamageReport::Record& record : entry.records) {
      if (sum.records.size() < DamageReport::kMaxListed) sum.records.push_back(record);
    }
  }
  published_.Update([&sum](DamageReport& report) {
    sum.corruption = std::move(report.corruption);
    report = std::move(sum);
  });
}

}  // namespace pintle::server::replica
