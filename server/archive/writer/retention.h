// Retention: removes the files that no kept time needs, a few in each step.
//
// The oldest kept base is first read back, in full. No file of another history is touched, nor one
// that it needs. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/writer/series_finder.h"

namespace pintle::server::archive {

// The newest base that is old enough for `retention`, which is 0 for ever; null: there is none.
// The names of the later segments must show its age. `stalled` has passed since the last of them.
const FileName* OldestKeptBase(const SeriesIndex& index, absl::Duration retention,
                               absl::Duration stalled = {});

class Retention {
 public:
  explicit Retention(const ArchiveFiles& files) : files_(files) {}

  // These add nothing while there is work. `clones`: see SeriesFinder::DependentClones.
  void PlanBefore(const FileName& kept, const SeriesIndex& index, const replica::EpochChain& chain,
                  const std::vector<replica::EpochChain>& clones,
                  const std::vector<SeriesFinder::Other>& others);
  // `under_way` may be null.
  void PlanUnfinishedBases(uint64_t writer, const FileName* under_way, const SeriesIndex& index);

  bool has_work() const { return !tasks_.empty(); }
  // An error drops the plan.
  absl::Status Step();

 private:
  using Task = std::function<absl::Status()>;
  using Filter = std::function<bool(const FileName&)>;  // true: the file is removed

  // These are tasks. What they add runs next.
  absl::Status ReadBack(const std::string& series, const FileName& base);
  absl::Status RemoveSegments(const std::string& series, const std::string& directory,
                              const Filter& filter);
  absl::Status RemoveBase(const std::string& series, const FileName& base);
  absl::Status RemoveIndexes(const std::string& series, const Filter& filter);
  absl::Status RemoveSeries(const std::string& series, const Filter& filter);
  absl::Status Remove(std::vector<std::string> paths);

  const ArchiveFiles& files_;
  std::deque<Task> tasks_;
  std::string done_for_;  // the path of the kept base, and the removed series
};

}  // namespace pintle::server::archive
