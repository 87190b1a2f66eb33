#include "server/kube/selection/edge_table.h"

#include <optional>

#include "absl/hash/hash.h"
#include "object/text.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kEdgeEntryBytes = 112;  // overhead of the containers and the allocator

// An unindexed object has edges of another kind, to its key. They start at "" if it is unreadable.
std::string EdgePrefix(std::string_view from, bool is_indexed) {
  return StrCat(from.size(), is_indexed ? ":" : "?", from);
}

}  // namespace

void EdgeTable::Put(const kv::KeyValueView& pair, size_t max_bytes) {
  const std::string key(pair.key);
  const std::optional<std::string> part = ProjectStored(resource_, pair.value, projection_);
  const size_t hash = part ? absl::HashOf(*part) | 1 : 0;
  if (const auto old = objects_.find(key);
      part && old != objects_.end() && old->second.source_hash == hash)
    return;
  Remove(key);
  const Json decoded = ParseStored(part ? *part : pair.value);
  GraphEdges edges = decoded.is_null() ? GraphEdges{{""}, {}} : EdgesOf(resource_, decoded);
  size_t needed = 0;
  for (const std::string& from : edges.from) {
    for (const std::string& to : edges.to) needed += kEdgeEntryBytes + from.size() + to.size();
  }
  const bool is_indexed = !decoded.is_null() && needed <= max_bytes;
  if (!is_indexed) edges.to = {key};
  Object& object = objects_[key] = {is_indexed ? hash : 0, {}};
  bytes_ += kEdgeEntryBytes + key.size();
  for (const std::string& from : edges.from) {
    for (const std::string& to : edges.to) {
      const auto edge = counts_.try_emplace(EdgePrefix(from, is_indexed) + to).first;
      bytes_ += sizeof edge + (edge->second++ == 0 ? kEdgeEntryBytes + edge->first.size() : 0);
      if (edge->second == 1) hashed_.insert(edge->first);
      object.edges.push_back(edge);
    }
  }
}

void EdgeTable::Remove(std::string_view key) {
  const auto object = objects_.extract(std::string(key));
  if (object.empty()) return;
  bytes_ -= kEdgeEntryBytes + key.size();
  for (const auto edge : object.mapped().edges) {
    bytes_ -= sizeof edge + (--edge->second == 0 ? kEdgeEntryBytes + edge->first.size() : 0);
    if (edge->second > 0) continue;
    hashed_.erase(edge->first);
    counts_.erase(edge);
  }
}

bool EdgeTable::Has(std::string_view from, std::string_view to) const {
  return hashed_.contains(StrCat(EdgePrefix(from, /*is_indexed=*/true), to));
}

std::string EdgeTable::First(std::string_view from, std::string_view at) const {
  const std::string prefix = EdgePrefix(from, /*is_indexed=*/true);
  const auto edge = counts_.lower_bound(StrCat(prefix, at));
  if (edge == counts_.end() || !edge->first.starts_with(prefix)) return {};
  return edge->first.substr(prefix.size());
}

std::vector<std::string> EdgeTable::Unindexed(std::string_view from,
                                              std::string_view key_prefix) const {
  std::vector<std::string> keys;
  for (const std::string& prefix : {EdgePrefix(from, false), EdgePrefix("", false)}) {
    const std::string start = StrCat(prefix, key_prefix);
    for (auto edge = counts_.lower_bound(start);
         edge != counts_.end() && edge->first.starts_with(start); ++edge)
      keys.push_back(edge->first.substr(prefix.size()));
  }
  return keys;
}

}  // namespace pintle::server::kube
