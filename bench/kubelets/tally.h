// Tally: what the generator counts during one phase. Thread: one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "bench/load/histogram.h"

namespace pintle::bench {

class Tally {
 public:
  // A failed request counts as an error, and its latency counts too. Names outlive the tally.
  void Record(std::string_view operation, absl::Duration latency, const absl::Status& status);
  void Add(std::string_view counter, int64_t amount = 1) { counters_[counter] += amount; }
  void Set(std::string_view counter, int64_t value) { counters_[counter] = value; }
  // One line.
  std::string ToJson() const;

 private:
  struct Operation {
    Histogram latency;
    int64_t errors = 0;
    std::string first_error;
  };
  std::map<std::string_view, Operation> operations_;
  std::map<std::string_view, int64_t> counters_;
};

}  // namespace pintle::bench
