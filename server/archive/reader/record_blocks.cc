#include "server/archive/reader/record_blocks.h"

#include <cstddef>

#include "server/archive/format/contents.h"

namespace pintle::server::archive {

std::optional<RecordBlocks> RecordBlocks::Of(std::string_view entries) {
  constexpr size_t kMinBlockBytes = size_t{64} << 10;
  RecordBlocks file;
  std::string_view rest = entries;
  const auto split = [&](std::string_view /*key*/, std::string_view value) {
    const auto size = static_cast<size_t>(value.data() + value.size() - rest.data());
    if (size < kMinBlockBytes) return true;
    file.blocks.push_back(rest.substr(0, size));
    rest.remove_prefix(size);
    return true;
  };
  if (!ForEachEntry(entries, split)) return std::nullopt;
  file.blocks.push_back(rest);
  std::optional<kv::Revision> previous;
  for (const std::string_view block : file.blocks) {
    const std::optional<std::vector<StoredRecord>> records = RecordsOf(block);
    if (!records) return std::nullopt;
    for (const StoredRecord& record : *records) {
      if (previous && record.id.revision <= *previous) return std::nullopt;
      if (!previous || record.id.revision.main != previous->main)
        file.first_of_revisions.push_back(record);
      previous = record.id.revision;
    }
  }
  return file;
}

}  // namespace pintle::server::archive
