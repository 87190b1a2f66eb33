#include "server/undo/apply/key_plan.h"

#include <algorithm>

#include "base/byte_codec.h"
#include "base/check.h"

namespace pintle::server::undo {

void KeyPlan::Add(const UndoRow& row, const ConditionalWrite& write) {
  constexpr size_t kBlockBytes = size_t{1} << 20;
  PINTLE_CHECK(entries_.empty() || WriteAt(size() - 1).key < row.key, "keys are added in order");
  std::string bytes;
  const std::string_view value = row.needs_write() ? write.value.value_or("") : "";
  for (const std::string_view text : {std::string_view(row.key), value}) {
    base::AppendVarint(bytes, text.size());
    bytes += text;
  }
  for (const int64_t number : {row.revision, write.mod_revision, write.lease.value()})
    base::AppendVarint(bytes, static_cast<uint64_t>(number));
  if (blocks_.empty() || blocks_.back().capacity() - blocks_.back().size() < bytes.size())
    blocks_.emplace_back().reserve(std::max(kBlockBytes, bytes.size()));
  std::string& block = blocks_.back();
  block += bytes;
  const auto [remark, is_new] = index_of_remark_.try_emplace(
      {row.note, row.conflicts}, static_cast<uint32_t>(remarks_.size()));
  if (is_new) remarks_.push_back(&remark->first);
  entries_.push_back({.bytes = block.data() + block.size() - bytes.size(),
                      .size = static_cast<uint32_t>(bytes.size()),
                      .remark = remark->second,
                      .action = row.action,
                      .is_partial = row.is_partial,
                      .is_unwanted = row.is_unwanted});
}

KeyPlan::Fields KeyPlan::FieldsAt(size_t i) const {
  const Entry& entry = entries_[i];
  base::ByteReader reader({entry.bytes, entry.size});
  std::string_view key;
  std::string_view value;
  uint64_t revision = 0;
  uint64_t mod_revision = 0;
  uint64_t lease = 0;
  const bool is_whole = reader.TakeDelimited(key) && reader.TakeDelimited(value) &&
                        reader.TakeVarint(revision) && reader.TakeVarint(mod_revision) &&
                        reader.TakeVarint(lease);
  PINTLE_CHECK(is_whole && reader.empty(), "an entry is read as Add has written it");
  Fields fields{
      {key, static_cast<int64_t>(mod_revision), value, kv::LeaseId(static_cast<int64_t>(lease))},
      static_cast<int64_t>(revision)};
  if (entry.action == UndoAction::kDelete) fields.write.value.reset();
  return fields;
}

ConditionalWrite KeyPlan::WriteAt(size_t i) const { return FieldsAt(i).write; }

UndoRow KeyPlan::RowAt(size_t i) const {
  const Entry& entry = entries_[i];
  const Fields fields = FieldsAt(i);
  return {.key = std::string(fields.write.key),
          .revision = fields.revision,
          .action = entry.action,
          .note = remarks_[entry.remark]->first,
          .conflicts = remarks_[entry.remark]->second,
          .is_partial = entry.is_partial,
          .is_unwanted = entry.is_unwanted,
          .result = entry.was_changed ? absl::AbortedError("it was written meanwhile")
                                      : absl::OkStatus()};
}

void KeyPlan::NoteWritten(size_t i) {
  UndoAction& action = entries_[i].action;
  PINTLE_CHECK(action < UndoAction::kKeep, "only a planned write is made");
  action = action == UndoAction::kDelete ? UndoAction::kSkip : UndoAction::kKeep;
}

}  // namespace pintle::server::undo
