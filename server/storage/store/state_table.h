// StateTable: the keys beside the records, such as leases, users and the Raft position, as of one
// commit. One sorted buffer, so that a million leases cost little more than their bytes.
//
// Immutable, so any thread may read it.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/backend.h"

namespace pintle::server::storage {

// A null value deletes its key.
using StateChanges = std::map<std::string, base::SharedBytes, std::less<>>;

class StateTable final : public kv::BackendReader {
 public:
  StateTable With(const StateChanges& changes) const;

  absl::StatusOr<std::string> Get(std::string_view key) const override;
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;

  // Each key and value, prefixed with a varint length.
  std::string_view encoded() const { return encoded_; }
  static void AppendPair(std::string& out, std::string_view key, std::string_view value);

 private:
  std::pair<std::string_view, std::string_view> PairAt(size_t offset) const;
  std::vector<size_t>::const_iterator LowerBound(std::string_view key) const;

  std::string encoded_;
  std::vector<size_t> offsets_;
};

}  // namespace pintle::server::storage
