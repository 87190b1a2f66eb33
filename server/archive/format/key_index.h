// Key indexes say which files have records of which keys (docs/formats/archive.md). They only save
// requests: everything in them is also in the bases and segments.
//
// An index is Contents with one entry for each of its parts: the part's name, and its key list.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "kv/record/record.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/format/names.h"
#include "server/replica/time_marks.h"

namespace pintle::server::archive {

// A writer collects about this much for one index, with its values.
inline constexpr size_t kMaxIndexBytes = size_t{32} << 20;
inline constexpr uint64_t kMinIndexedPieces = 3;  // a smaller base has no index

// The parts of a run are segments, those of a group are runs, and those of a base are its pieces.
enum class IndexKind : uint8_t { kRun, kGroup, kBase };

struct IndexName {
  IndexKind kind = IndexKind::kRun;
  FileName range{};
};

std::string IndexPath(const std::string& series, const IndexName& index);
// The last record of each key of a run or a group.
std::string ValuesPath(const std::string& series, const IndexName& index);
// ParseFileName reads it.
std::string PartName(const FileName& part);

// Ordered by their first revisions. Other files are ignored.
absl::StatusOr<std::vector<IndexName>> ListIndexes(Bucket& bucket, const std::string& series);
// The paths of the indexes and values whose range is wanted.
absl::StatusOr<std::vector<std::string>> ListIndexFiles(
    Bucket& bucket, const std::string& series, absl::FunctionRef<bool(const FileName&)> is_wanted);

struct StoredRecord {
  std::string_view stored_key;
  std::string_view encoded;
  kv::RecordId id{};
  kv::KeyValueView pair{};
};
// Views into `entries`, without leases, users and roles. nullopt: they are malformed.
std::optional<std::vector<StoredRecord>> RecordsOf(std::string_view entries);

struct ListedKey {
  std::string_view key;
  bool has_deletion = false;
  std::string_view author{};  // only where a reader has the record itself
};
// What a list has for a command (replica::CommandIdOf) that wrote one of the part's records.
std::string CommandKey(std::string_view id);
// In any order. Keys may repeat.
std::string EncodeKeyList(std::vector<ListedKey> keys);
std::string KeyListOf(const std::vector<StoredRecord>& records,
                      const std::vector<replica::Authorship>& authors = {});
// False: the list is malformed, or `visit` has returned false.
bool ForEachListedKey(std::string_view list, absl::FunctionRef<bool(const ListedKey&)> visit);

}  // namespace pintle::server::archive
