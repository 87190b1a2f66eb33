#include "server/archive/reader/in_parallel.h"

#include <algorithm>
#include <atomic>
#include <future>

#include "base/status_macros.h"

namespace pintle::server::archive {

absl::Status InParallel(size_t count, size_t threads,
                        absl::FunctionRef<absl::Status(size_t)> work) {
  std::atomic<size_t> next = 0;
  const auto run = [&] {
    absl::Status done;
    for (size_t i = 0; done.ok() && (i = next++) < count;) done = work(i);
    next = count;
    return done;
  };
  std::vector<std::future<absl::Status>> others;
  while (others.size() + 1 < std::min(threads, count))
    others.push_back(std::async(std::launch::async, run));
  absl::Status all = run();
  for (std::future<absl::Status>& other : others) all.Update(other.get());
  return all;
}

absl::StatusOr<std::vector<absl::Status>> CheckFiles(const ArchiveFiles& files,
                                                     const std::vector<std::string>& paths,
                                                     size_t threads) {
  std::vector<absl::Status> results(paths.size());
  PINTLE_RETURN_IF_ERROR(InParallel(paths.size(), threads, [&](size_t i) {
    results[i] = files.Check(paths[i]);
    return FailureOfLocation(results[i]);
  }));
  return results;
}

}  // namespace pintle::server::archive
