// The content of the manifest's commits (docs/formats/segments.md). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/types.h"
#include "server/storage/store/segment.h"
#include "server/storage/store/state_table.h"

namespace pintle::server::storage {

// A store as of one commit.
struct Committed {
  kv::Sequence sequence;
  std::shared_ptr<const Segments> segments = std::make_shared<Segments>();
  std::shared_ptr<const StateTable> state = std::make_shared<StateTable>();
};

// How a commit differs from the previous one.
struct ManifestEdit {
  std::vector<uint64_t> removed;
  std::vector<SegmentInfo> added;
  std::map<uint64_t, std::shared_ptr<const DeadSet>> dead;  // newly dead, by segment
  StateChanges state;
};

std::string EncodeEdit(kv::Sequence sequence, const ManifestEdit& edit);
// The edit that leads from an empty store to `all`.
std::string EncodeCheckpoint(const Committed& all);
// nullopt: an edit is malformed, or does not fit those before it.
std::optional<Committed> ReplayEdits(const std::vector<std::string_view>& edits);

}  // namespace pintle::server::storage
