#include "server/archive/reader/change_source.h"

#include "base/status_macros.h"

namespace pintle::server::archive {

absl::StatusOr<Extent> ChangeSource::ReadEdits(const ChangeQuery& query,
                                               const WantsBefore& wants_before,
                                               const VisitEdit& visit) const {
  const auto needs_before = [&](const Change& change) {
    return change.pair.version != 1 && wants_before(change);
  };
  Values values;
  absl::Status earlier;
  if (query.after > 0) {
    KeySet seen;
    KeySet needed;
    const auto note = [&](const Change& change) {
      if (seen.emplace(change.pair.key).second && needs_before(change))
        needed.emplace(change.pair.key);
      return absl::OkStatus();
    };
    PINTLE_RETURN_IF_ERROR(ReadChanges(query, note).status());
    if (!needed.empty()) earlier = AddValuesOf(query.after, needed, values);
    if (!IsUnusableFile(earlier)) PINTLE_RETURN_IF_ERROR(earlier);
  }
  absl::StatusOr<Extent> extent = ReadChanges(query, [&](const Change& change) -> absl::Status {
    const auto before = values.find(change.pair.key);
    const bool is_known = before != values.end();
    PINTLE_RETURN_IF_ERROR(
        visit(change, is_known && needs_before(change) ? &before->second : nullptr));
    if (is_known) values.erase(before);
    if (!change.id.tombstone) values.emplace(change.pair.key, CopyOf(change.pair));
    return absl::OkStatus();
  });
  if (extent.ok()) extent->earlier = earlier;
  return extent;
}

absl::StatusOr<Values> ChangeSource::ValuesOf(int64_t revision, const KeySet& keys) const {
  Values values;
  if (!keys.empty()) PINTLE_RETURN_IF_ERROR(AddValuesOf(revision, keys, values));
  return values;
}

absl::Status ChangeSource::AddValuesOf(int64_t revision, const KeySet& keys, Values& values) const {
  const auto is_wanted = [&](std::string_view key) { return keys.contains(key); };
  PINTLE_ASSIGN_OR_RETURN(values, ValuesAt(revision, is_wanted));
  return absl::OkStatus();
}

kv::KeyValue CopyOf(const kv::KeyValueView& pair) {
  return {std::string(pair.key), std::string(pair.value),
          pair.create_revision,  pair.mod_revision,
          pair.version,          pair.lease};
}

}  // namespace pintle::server::archive
