// An archive whose one segment has the input as its payload: it is restored, or rejected.
// The input also serves as a key index, and as its values.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "kv/record/memory_backend.h"
#include "kv/store.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/archived_changes.h"
#include "server/archive/reader/fold.h"
#include "server/archive/writer/run_group.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace archive = pintle::server::archive;

namespace {

void ReadAllChanges(const archive::ArchiveFiles& files, const archive::Catalog& catalog) {
  const archive::ArchivedChanges changes(files, catalog, /*parallel_reads=*/0);
  const archive::ChangeQuery query{[](std::string_view key) { return !key.starts_with('x'); }, 2};
  const auto always = [](const archive::Change&) { return true; };
  const auto ignore = [](const auto&...) { return absl::OkStatus(); };
  changes.ReadEdits(query, always, ignore).IgnoreError();
  changes.ReadBackward(query, /*only_deletions=*/true, always).IgnoreError();
  changes.ValuesAt(4, query.keys).IgnoreError();
}

void ReadAsIndex(std::string_view input, archive::ArchiveFiles& files,
                 const archive::Catalog& catalog) {
  const std::string& series = catalog.series().name;
  const archive::IndexName run{archive::IndexKind::kRun, catalog.series().last_file()};
  archive::Contents index;
  archive::AppendEntry(index.entries, PartName(run.range), input);  // as a key list
  files.Write(IndexPath(series, run), index).value();
  for (const std::string& path : {ValuesPath(series, run), IndexPath(series, run)}) {
    files.bucket().Put(path, archive::Wrap(path, input, {})).IgnoreError();
    ReadAllChanges(files, catalog);
    if (auto group = archive::RunGroup::Plan({run}, 0, 1))
      group->Step(files, series, 1).IgnoreError();
  }
}

}  // namespace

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
  ReadAllChanges(files, catalog);
  ReadAsIndex(input, files, catalog);
  return 0;
}
