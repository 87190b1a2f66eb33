#include "bench/kubelets/tally.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"

namespace pintle::bench {

void Tally::Record(std::string_view operation, absl::Duration latency, const absl::Status& status) {
  Operation& counted = operations_[operation];
  counted.latency.Record(absl::ToDoubleMicroseconds(latency));
  if (status.ok() || counted.errors++ > 0) return;
  counted.first_error = std::string(status.message());
  const auto needs_escape = [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; };
  std::ranges::replace_if(counted.first_error, needs_escape, '\'');
}

std::string Tally::ToJson() const {
  std::vector<std::string> operations;
  operations.reserve(operations_.size());
  for (const auto& [name, each] : operations_) {
    operations.push_back(absl::StrFormat(
        R"("%s":{"count":%d,"errors":%d,"first_error":"%s","p50_ms":%.3f,"p99_ms":%.3f,"max_ms":%.3f})",
        std::string(name), each.latency.count(), each.errors, each.first_error,
        each.latency.Percentile(0.5) / 1e3, each.latency.Percentile(0.99) / 1e3,
        each.latency.max() / 1e3));
  }
  std::string out = R"({"operations":{)" + absl::StrJoin(operations, ",") + "}";
  for (const auto& [name, value] : counters_) {
    absl::StrAppendFormat(&out, R"(,"%s":%d)", std::string(name), value);
  }
  return out + "}";
}

}  // namespace pintle::bench
