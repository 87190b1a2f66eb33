// Cost: aborts when a request is slow or large for its size.
#pragma once

#include <cstddef>
#include <cstdint>

#include "net/http/http.h"

namespace pintle::server::kube::fuzz {

// One for each server. A request is measured against all bytes that this server was sent, because
// it may read what earlier ones stored.
class Cost {
 public:
  struct Mark {
    int64_t cpu_micros = 0;
    uint64_t allocated_bytes = 0;
  };

  Mark Begin(const net::HttpRequest& request);
  void Check(const Mark& start, size_t response_bytes) const;

 private:
  uint64_t sent_bytes_ = 0;
};

}  // namespace pintle::server::kube::fuzz
