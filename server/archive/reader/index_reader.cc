#include "server/archive/reader/index_reader.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/status_macros.h"
#include "server/archive/reader/format1.h"

namespace pintle::server::archive {
namespace {

// A malformed list may have any key.
bool MayHaveWantedKey(std::string_view list, const ListedKeyFilter& wants) {
  return !ForEachListedKey(list, [&](const ListedKey& key) { return !wants(key); });
}

// False: the parts do not cover the index's range.
bool AddMatchingParts(const Contents& contents, const ListedKeyFilter& wants,
                      IndexReader::Index& index) {
  int64_t reached = index.range.after;
  const auto add = [&](std::string_view name, std::string_view list) {
    const std::optional<FileName> part = ParseFileName(std::string(name));
    if (!part || part->first > reached + 1 || part->last <= reached) return false;
    if (MayHaveWantedKey(list, wants)) {
      index.matching.push_back({reached, part->last});
      index.names.push_back(*part);
    }
    reached = part->last;
    return true;
  };
  return ForEachEntry(contents.entries, add) && reached == index.range.last;
}

}  // namespace

Revisions Revisions::Within(Revisions other) const {
  return {std::max(after, other.after), std::min(last, other.last)};
}

absl::StatusOr<std::optional<IndexReader::Index>> IndexReader::Find(IndexKind kind,
                                                                    int64_t revision,
                                                                    const ListedKeyFilter& wants) {
  PINTLE_RETURN_IF_ERROR(ListOnce());
  const std::string home = series_.directory();
  for (const IndexName& name : listed_) {
    const Revisions range{name.range.first - 1, name.range.last};
    if (name.kind != kind || !range.Contains(revision)) continue;
    PINTLE_ASSIGN_OR_RETURN(const auto contents, ReadIfUsable(IndexPath(home, name)));
    Index index{.range = range, .values_path = ValuesPath(home, name)};
    if (contents && AddMatchingParts(*contents, wants, index) && Accept(name.range, *contents))
      return index;
  }
  return std::nullopt;
}

Revisions IndexReader::Unindexed(IndexKind kind, int64_t revision) const {
  Revisions found{0, INT64_MAX};
  for (const IndexName& name : listed_) {
    if (name.kind != kind) continue;
    if (name.range.last < revision) found.after = std::max(found.after, name.range.last);
    if (name.range.first > revision) found.last = std::min(found.last, name.range.first - 1);
  }
  return found;
}

absl::StatusOr<std::vector<FileName>> IndexReader::UnindexedSegments(Revisions range) {
  PINTLE_RETURN_IF_ERROR(ListOnce());
  std::vector<FileName> found;
  auto next = listed_.begin();
  int64_t indexed = 0;
  for (const FileName& segment : series_.SegmentsOf(range.after, range.last)) {
    for (; next != listed_.end() && next->range.first <= segment.first; ++next) {
      if (next->kind == IndexKind::kRun) indexed = std::max(indexed, next->range.last);
    }
    if (segment.first > indexed) found.push_back(segment);
  }
  return found;
}

absl::StatusOr<std::optional<Contents>> IndexReader::ReadValues(const Index& index) {
  return ReadIfUsable(index.values_path);
}

absl::StatusOr<std::vector<std::string>> IndexReader::FindPieces(const FileName& base,
                                                                 uint64_t pieces,
                                                                 const ListedKeyFilter& wants) {
  const std::string home = series_.directory();
  std::vector<bool> matches;
  if (pieces >= kMinIndexedPieces) {
    PINTLE_ASSIGN_OR_RETURN(const auto index,
                            ReadIfUsable(IndexPath(home, {IndexKind::kBase, base})));
    const auto add = [&](std::string_view /*name*/, std::string_view list) {
      matches.push_back(MayHaveWantedKey(list, wants));
      return true;
    };
    if (index) ForEachEntry(index->entries, add);
  }
  std::vector<std::string> paths;
  for (uint64_t piece = 0; piece < pieces; ++piece) {
    if (piece >= matches.size() || matches[piece]) paths.push_back(PiecePath(home, base, piece));
  }
  return paths;
}

bool IndexReader::Accept(const FileName& name, const Contents& contents,
                         const std::vector<StoredRecord>& records) {
  std::vector<std::pair<int64_t, uint64_t>> claims = {{name.first - 1, contents.previous_witness},
                                                      {name.last, contents.witness}};
  int64_t previous = 0;
  for (const StoredRecord& record : records) {
    const int64_t revision = record.id.revision.main;
    if (std::exchange(previous, revision) != revision && witnesses_.contains(revision))
      claims.emplace_back(revision, WitnessOf(record.stored_key, record.encoded));
  }
  std::erase_if(claims, [](const auto& claim) { return claim.second == 0; });
  for (const auto& [revision, witness] : claims) {
    const auto known = witnesses_.find(revision);
    if (known != witnesses_.end() && known->second != witness) return false;
  }
  witnesses_.insert(claims.begin(), claims.end());
  return true;
}

absl::Status IndexReader::ListOnce() {
  if (has_listed_) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(listed_, ListIndexes(files_.bucket(), series_.directory()));
  std::erase_if(listed_,
                [&](const IndexName& each) { return !IsOnPath(each.range, series_.epochs()); });
  has_listed_ = true;
  return absl::OkStatus();
}

absl::StatusOr<std::optional<Contents>> IndexReader::ReadIfUsable(const std::string& path) {
  if (unusable_.contains(path)) return std::nullopt;
  absl::StatusOr<Contents> contents = files_.Read(path);
  if (contents.ok()) return *std::move(contents);
  if (!IsUnusableFile(contents.status())) return contents.status();
  unusable_.insert(path);
  return std::nullopt;
}

}  // namespace pintle::server::archive
