// A page of the objects that match a selection, at one revision: from an index's candidates, or
// from a scan. Both give the same objects, in key order. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kv/read_view.h"
#include "server/kube/selection/matcher.h"
#include "server/kube/selection/object_table.h"

namespace pintle::server::kube {

struct SelectedPage {
  std::vector<kv::EncodedKeyValue> pairs;  // each can be parsed, and is not encrypted
  std::optional<std::string> next_key;     // where the next page starts; nullopt: this is the last
};

// Both stop after `wanted` matches, and fail at an object that cannot be read.
Result<SelectedPage> PageOfScan(const Matcher& matcher, const kv::RangeResult& scanned,
                                size_t wanted);
Result<SelectedPage> PageOfCandidates(const Matcher& matcher, const kv::ReadView& view,
                                      int64_t revision, Candidates candidates, size_t wanted);

}  // namespace pintle::server::kube
