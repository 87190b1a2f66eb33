// RecordBlocks: the records of one file, checked as a whole but parsed a block at a time. One
// request may delete a million keys, whose parsed records would take three times the memory of
// their file. It refers to the file's entries.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "server/archive/format/key_index.h"

namespace pintle::server::archive {

struct RecordBlocks {
  // nullopt: the entries are malformed.
  static std::optional<RecordBlocks> Of(std::string_view entries);

  std::vector<std::string_view> blocks{};  // in order; RecordsOf accepts each
  std::vector<StoredRecord> first_of_revisions{};
};

}  // namespace pintle::server::archive
