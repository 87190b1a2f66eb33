// Transformations: apiserver_storage_transformation_operations_total, which shows during a rotation
// whether an old key is still read. It outlives reloads of the configuration. Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "base/mutex.h"

namespace pintle::server::kube {

class Transformations {
 public:
  struct Labels {
    std::string resource;
    bool to_storage = false;
    bool succeeded = false;
    std::string prefix;
    friend auto operator<=>(const Labels&, const Labels&) = default;
  };

  // `place`: the key in the store. `stored`: the encrypted value; empty: it failed.
  void Count(std::string_view place, bool to_storage, std::string_view stored);
  std::map<Labels, uint64_t> Read() const;
  // Removes the series of the resources ("PLURAL.GROUP") for which `exists` is false.
  void DropUnless(absl::FunctionRef<bool(const std::string& resource)> exists);

 private:
  static constexpr size_t kMaxSeries = 10'000;

  mutable base::Mutex mutex_;
  std::map<Labels, uint64_t> counts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
