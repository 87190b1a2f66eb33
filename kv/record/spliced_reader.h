// SplicedReader: the state of one frozen store, with the records that a later one still has of it.
// Threads and errors: those of the two readers.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "kv/backend.h"

namespace pintle::kv {

class SplicedReader final : public BackendReader {
 public:
  // `revision` is that of `state`; newer records are hidden.
  SplicedReader(std::shared_ptr<const BackendReader> records, int64_t revision,
                std::shared_ptr<const BackendReader> state);

  absl::StatusOr<std::string> Get(std::string_view key) const override;
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override;
  // An upper bound: both may pin the same files.
  uint64_t pinned_bytes() const override {
    return records_->pinned_bytes() + state_->pinned_bytes();
  }

 private:
  const std::shared_ptr<const BackendReader> records_;
  const std::string end_of_records_;
  const std::shared_ptr<const BackendReader> state_;
};

}  // namespace pintle::kv
