// An archive whose one segment has the input as its payload: it is restored, or rejected.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "kv/record/memory_backend.h"
#include "kv/store.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/fold.h"
#include "tests/archive/memory_bucket.h"

namespace archive = pintle::server::archive;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string series = "1-00000001";
  const archive::FileName base{0, 1, absl::FromUnixSeconds(1'700'000'000)};
  const std::string segment = archive::PathOf(series, {2, 4, absl::FromUnixSeconds(1'900'000'000)});
  archive::Unwrap(segment, input, {}).IgnoreError();
  archive::ParseFileName(std::string(input.substr(0, 80)));

  archive::MemoryBucket::Files stored = {{segment, archive::Wrap(segment, input, {})}};
  archive::ArchiveFiles files(std::make_shared<archive::MemoryBucket>(stored), {});
  files.Write(PiecePath(series, base, 0), {}).value();
  files.Write(PathOf(series, base), {.pieces = 1}).value();
  const archive::Catalog catalog = archive::Catalog::Open(files, "").value();
  for (const archive::When& when :
       {archive::When(), {.time = absl::FromUnixSeconds(1'800'000'000)}}) {
    const absl::StatusOr<archive::Moment> moment = catalog.Find(when);
    if (!moment.ok()) continue;
    pintle::kv::MemoryBackend backend;
    archive::Fold fold(backend);
    const auto replayed =
        Replay(files, *moment, {.parallel_reads = 0},
               [&fold](const archive::Change& change) { return fold.Add(change); });
    if (replayed.ok() && fold.Finish(moment->revision, *replayed).ok())
      pintle::kv::Store::Open(backend, {.value_cache_bytes = 1024}).IgnoreError();
  }
  return 0;
}
