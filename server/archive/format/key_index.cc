#include "server/archive/format/key_index.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "server/archive/format/contents.h"
#include "server/replica/author.h"

namespace pintle::server::archive {
namespace {

constexpr char kIndexDirectory[] = "/index";
constexpr char kValuesDirectory[] = "/values";
constexpr std::array kIndexSuffixes = {".run", ".group", ".base"};  // by IndexKind

std::string NameOfIndex(const IndexName& index) {
  return PartName(index.range) + kIndexSuffixes[static_cast<size_t>(index.kind)];
}

std::optional<IndexName> ParseIndexName(const std::string& name) {
  const std::optional<FileName> range = ParseFileName(name.substr(0, name.rfind('.')));
  for (const IndexKind kind : {IndexKind::kRun, IndexKind::kGroup, IndexKind::kBase}) {
    if (range && name.ends_with(kIndexSuffixes[static_cast<size_t>(kind)]) &&
        (kind == IndexKind::kBase ? range->is_base() : range->has_records()))
      return IndexName{kind, *range};
  }
  return std::nullopt;
}

}  // namespace

std::string IndexPath(const std::string& series, const IndexName& index) {
  return absl::StrCat(series, kIndexDirectory, "/", NameOfIndex(index));
}

std::string ValuesPath(const std::string& series, const IndexName& index) {
  return absl::StrCat(series, kValuesDirectory, "/", NameOfIndex(index));
}

std::string PartName(const FileName& part) {
  const std::string path = PathOf("", part);
  return path.substr(path.rfind('/') + 1);
}

absl::StatusOr<std::vector<IndexName>> ListIndexes(Bucket& bucket, const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(const Listing listing, bucket.List(series + kIndexDirectory));
  std::vector<IndexName> indexes;
  for (const Listing::File& file : listing.files) {
    if (const std::optional<IndexName> index = ParseIndexName(file.name))
      indexes.emplace_back(*index).range.bytes = file.bytes;
  }
  std::ranges::stable_sort(indexes, {}, [](const IndexName& each) { return each.range.first; });
  return indexes;
}

absl::StatusOr<std::vector<std::string>> ListIndexFiles(
    Bucket& bucket, const std::string& series, absl::FunctionRef<bool(const FileName&)> is_wanted) {
  std::vector<std::string> paths;
  for (const std::string& directory : {series + kIndexDirectory, series + kValuesDirectory}) {
    PINTLE_ASSIGN_OR_RETURN(const Listing listing, bucket.List(directory));
    for (const Listing::File& file : listing.files) {
      const std::optional<IndexName> index = ParseIndexName(file.name);
      if (index && is_wanted(index->range))
        paths.push_back(absl::StrCat(directory, "/", file.name));
    }
  }
  return paths;
}

std::optional<std::vector<StoredRecord>> RecordsOf(std::string_view entries) {
  std::vector<StoredRecord> records;
  const bool is_whole = ForEachEntry(entries, [&](std::string_view key, std::string_view value) {
    if (key >= kv::kFirstStateKey) return true;
    const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
    if (!id || (!records.empty() && id->revision <= records.back().id.revision)) return false;
    records.push_back({key, value, *id});
    return kv::ParseKeyValue(value, records.back().pair);
  });
  if (!is_whole) return std::nullopt;
  return records;
}

std::string EncodeKeyList(std::vector<ListedKey> keys) {
  std::ranges::sort(keys, {}, &ListedKey::key);
  std::string list;
  std::string_view previous;
  for (size_t i = 0; i < keys.size();) {
    const std::string_view key = keys[i].key;
    bool has_deletion = false;
    for (; i < keys.size() && keys[i].key == key; ++i) has_deletion |= keys[i].has_deletion;
    const auto shared = static_cast<size_t>(std::ranges::mismatch(key, previous).in1 - key.begin());
    base::AppendVarint(list, shared * 2 + (has_deletion ? 1 : 0));
    base::AppendVarint(list, key.size() - shared);
    list += key.substr(shared);
    previous = key;
  }
  return list;
}

std::string CommandKey(std::string_view id) { return std::string("\0command/", 9).append(id); }

std::string KeyListOf(const std::vector<StoredRecord>& records,
                      const std::vector<replica::Authorship>& authors) {
  std::set<std::string> commands;
  for (const replica::Authorship& each : authors) {
    if (const std::string id = CommandIdOf(replica::DecodeAuthor(each.user)); !id.empty())
      commands.insert(CommandKey(id));
  }
  std::vector<ListedKey> keys;
  keys.reserve(commands.size() + records.size());
  for (const std::string& command : commands) keys.push_back({command});
  for (const StoredRecord& record : records) keys.push_back({record.pair.key, record.id.tombstone});
  return EncodeKeyList(std::move(keys));
}

bool ForEachListedKey(std::string_view list, absl::FunctionRef<bool(const ListedKey&)> visit) {
  std::string key;
  for (base::ByteReader reader(list); !reader.empty();) {
    uint64_t head = 0;
    std::string_view rest;
    if (!reader.TakeVarint(head) || !reader.TakeDelimited(rest) || head / 2 > key.size())
      return false;
    key.resize(head / 2);
    key += rest;
    if (!visit({key, head % 2 == 1})) return false;
  }
  return true;
}

}  // namespace pintle::server::archive
