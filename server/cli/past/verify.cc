#include "server/cli/past/verify.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "kv/store.h"
#include "server/archive/format/key_index.h"
#include "server/archive/reader/in_parallel.h"
#include "server/cli/client/live_keys.h"
#include "server/cli/core/report.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/export.h"
#include "server/cli/past/scratch.h"
#include "server/convert/backup/restore.h"

namespace pintle::server::cli {
namespace {

// Of all keys of one revision, with their values, revisions and leases, in any order.
struct StateDigest {
  static uint64_t Of(const kv::KeyValueView& pair) {
    return base::Hash64(kv::EncodeKeyValue(pair), 0);
  }
  void Add(uint64_t hash) {
    ++keys;
    sum += hash;
  }
  friend bool operator==(const StateDigest&, const StateDigest&) = default;

  int64_t revision = 0;
  int64_t keys = 0;
  uint64_t sum = 0;
};

absl::Status CompareDigests(const StateDigest& a, const std::string& of_a, const StateDigest& b,
                            const std::string& of_b) {
  if (a == b) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("at revision ", a.revision, ", ", of_a, " (", a.keys,
                                          " keys) and ", of_b, " (", b.keys, " keys) differ"));
}

struct GenerationDigests {
  StateDigest of_base;
  StateDigest of_end;
};

absl::StatusOr<GenerationDigests> DigestGeneration(const archive::ArchiveFiles& files,
                                                   const archive::Moment& end) {
  absl::flat_hash_map<std::string, uint64_t> hashes;
  const auto digest = [&hashes](int64_t revision) {
    StateDigest all{revision};
    for (const auto& [key, hash] : hashes) all.Add(hash);
    return all;
  };
  std::optional<StateDigest> of_base;
  const auto visit = [&](const archive::Change& change) {
    if (!of_base && change.id.revision.main > end.base.last) of_base = digest(end.base.last);
    if (change.id.tombstone) {
      hashes.erase(std::string(change.pair.key));
    } else {
      hashes[std::string(change.pair.key)] = StateDigest::Of(change.pair);
    }
    return absl::OkStatus();
  };
  PINTLE_RETURN_IF_ERROR(archive::Replay(files, end, {}, visit).status());
  const StateDigest of_end = digest(end.revision);
  return GenerationDigests{of_base.value_or(of_end), of_end};
}

// Collected, so that the rest is still checked.
class ArchiveFaults {
 public:
  void Add(const absl::Status& fault) {
    if (fault.ok() || std::ranges::count(listed_, fault.message(), &absl::Status::message) > 0)
      return;
    if (listed_.size() <= kMaxListed) listed_.push_back(fault);
  }

  absl::Status Summary() const {
    if (listed_.size() <= 1) return listed_.empty() ? absl::OkStatus() : listed_.front();
    std::string text = "the archive has several faults:";
    for (size_t i = 0; i < listed_.size(); ++i)
      absl::StrAppend(&text, "\n  ", i < kMaxListed ? listed_[i].message() : "and more");
    return base::WithAdvice(absl::DataLossError(text), base::AdviceOf(listed_.front()));
  }

 private:
  static constexpr size_t kMaxListed = 50;

  std::vector<absl::Status> listed_;
};

// Finds what a replay steps over.
absl::Status VerifySegments(const archive::ArchiveFiles& files, const archive::Series& series,
                            ArchiveFaults& faults) {
  for (const std::string& path : series.strays)
    faults.Add(base::WithAdvice(archive::StrayFile(path), "Move it out of the archive."));
  const std::vector<std::string> paths = series.Paths(series.segments);
  PINTLE_ASSIGN_OR_RETURN(const std::vector<absl::Status> results,
                          CheckFiles(files, paths, archive::kParallelRequests));
  for (size_t i = 0; i < paths.size(); ++i) {
    // While a key is rolled out, a member without it may write what others have encrypted too.
    if (results[i].ok() || archive::IsKeyError(results[i])) continue;
    const bool has_expired = EndsBefore(series.segments[i], series.bases.front()) &&
                             absl::IsNotFound(files.bucket().Get(paths[i]).status());
    if (!has_expired) faults.Add(results[i]);
  }
  return absl::OkStatus();
}

absl::Status VerifyIndexes(const archive::ArchiveFiles& files, const archive::Series& series,
                           ArchiveFaults& faults) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> paths,
                          ListIndexFiles(files.bucket(), series.directory(),
                                         [](const archive::FileName&) { return true; }));
  PINTLE_ASSIGN_OR_RETURN(const std::vector<absl::Status> results,
                          CheckFiles(files, paths, archive::kParallelRequests));
  for (size_t i = 0; i < paths.size(); ++i) {
    if (absl::IsDataLoss(results[i]) && !absl::IsNotFound(files.bucket().Get(paths[i]).status()))
      faults.Add(base::WithAdvice(results[i], "Remove it. It only speeds up history and undo."));
  }
  return absl::OkStatus();
}

// Returns the digest of the last state that it could read, or one of revision 0.
absl::StatusOr<StateDigest> VerifyGenerations(const archive::ArchiveFiles& files,
                                              const archive::Catalog& catalog,
                                              ArchiveFaults& faults) {
  StateDigest previous;
  const archive::Series* series = nullptr;
  for (const archive::Moment& end : catalog.Generations()) {
    for (const archive::Interval& interval : end.series->intervals) {
      if (interval.end.last != end.revision) continue;
      if (end.series->kept_for_clones.contains(end.revision)) {
        Say(absl::StrCat("A gap follows revision ", end.revision,
                         ", as retention leaves it after the files that it keeps for a clone."));
      } else {
        faults.Add(catalog.CheckNothingFollows(*end.series, interval.end));
      }
    }
    const absl::StatusOr<GenerationDigests> digests = DigestGeneration(files, end);
    PINTLE_RETURN_IF_ERROR(archive::FailureOfLocation(digests.status()));
    faults.Add(digests.status());
    if (!digests.ok()) continue;
    const bool continues =
        std::exchange(series, end.series) == end.series && previous.revision == end.base.last;
    if (continues)
      faults.Add(
          CompareDigests(previous, "the earlier files", digests->of_base, series->Path(end.base)));
    Say(absl::StrCat("Read revisions ", end.base.last, " to ", end.revision, " of ", series->name,
                     continues && previous == digests->of_base
                         ? ". Their base equals the writes before it."
                         : "."));
    previous = digests->of_end;
  }
  return previous;
}

absl::StatusOr<StateDigest> DigestStore(kv::Backend& backend) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Store> store, kv::Store::Open(backend, {}));
  const std::shared_ptr<const kv::ReadView> view = store->view();
  StateDigest digest{view->revision()};
  std::string next(1, '\0');
  for (bool more = true; more;) {
    PINTLE_ASSIGN_OR_RETURN(
        const kv::RangeResult page,
        view->Range({.range = {next, std::string(1, '\0')}, .limit = 200, .skip_count = true}));
    kv::KeyValueView pair;
    for (const kv::EncodedKeyValue& encoded : page.kvs) {
      if (!kv::ParseKeyValue(*encoded, pair))
        return absl::DataLossError("a restored key is corrupt");
      digest.Add(StateDigest::Of(pair));
    }
    next = kv::KeyAfter(pair.key);
    more = page.more;
  }
  return digest;
}

// As `pintle snapshot restore` does it.
absl::StatusOr<StateDigest> RestoreAndDigest(const Past& past, int64_t revision) {
  PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, past.Find({.revision = revision}));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Scratch> scratch, Scratch::Create());
  storage::FileSystem& files = scratch->files();
  const std::string file = scratch->PathOf("backup.db");
  PINTLE_RETURN_IF_ERROR(ExportState(past, moment, files, file).status());
  PINTLE_ASSIGN_OR_RETURN(
      const std::unique_ptr<backup::EtcdSnapshot> snapshot,
      backup::EtcdSnapshot::Open(files, file, backup::HashCheck::kRequired, TerminalProgress()));
  const backup::RestoreOptions options{.data_dir = scratch->PathOf("data"),
                                       .cluster_id = 1,
                                       .member_id = 1,
                                       .members = {{.id = 1}},
                                       .data_dir_id = {1, 1}};
  PINTLE_RETURN_IF_ERROR(backup::Restore(files, *snapshot, options, TerminalProgress()).status());
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::DataDir> restored,
                          storage::DataDir::Claim(files, options.data_dir, {1, 1}, {1, 1}, ""));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Backend> store,
                          scratch->OpenStore(restored->store_folder()));
  return DigestStore(*store);
}

absl::StatusOr<StateDigest> DigestLive(Client& live) {
  StateDigest digest;
  PINTLE_ASSIGN_OR_RETURN(const LiveState state,
                          ForEachLiveKey(live, PrefixRange(""), [&](const kv::KeyValueView& pair) {
                            digest.Add(StateDigest::Of(pair));
                          }));
  digest.revision = state.revision;
  return digest;
}

absl::Status VerifyRestore(const Past& past, const StateDigest& wanted,
                           const std::string& reference) {
  PINTLE_ASSIGN_OR_RETURN(const StateDigest restored, RestoreAndDigest(past, wanted.revision));
  PINTLE_RETURN_IF_ERROR(CompareDigests(restored, "the restored store", wanted, reference));
  Report().update({{"revision", restored.revision}, {"keys", restored.keys}});
  Say(absl::StrCat("Restored revision ", restored.revision, ". Its ", restored.keys,
                   " keys equal those of ", reference, "."));
  return absl::OkStatus();
}

}  // namespace

absl::Status VerifyArchive(const PastSource& source, Client* live) {
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<archive::ArchiveFiles> opened, OpenArchiveFiles(source));
  const archive::ArchiveFiles& files = *opened;
  PINTLE_ASSIGN_OR_RETURN(archive::Catalog catalog, archive::Catalog::Open(files, source.series));
  const std::unique_ptr<Past> past =
      PastOfArchive(std::move(opened), catalog, /*accepts_loss=*/false);
  // First: by the time the archive has been read, this revision may be compacted.
  std::optional<StateDigest> expected;
  if (live != nullptr) {
    absl::StatusOr<StateDigest> digest = DigestLive(*live);
    if (!digest.ok())
      return base::WithAdvice(digest.status(), "To verify without the cluster, add --offline.");
    expected = *digest;
    PINTLE_ASSIGN_OR_RETURN(const bool is_archived, past->AwaitRevision(expected->revision));
    if (!is_archived) {
      return base::WithAdvice(
          absl::UnavailableError(absl::StrCat("the archive does not reach the cluster's revision ",
                                              expected->revision)),
          "See `pintle status`. To verify without the cluster, add --offline.");
    }
    PINTLE_RETURN_IF_ERROR(catalog.Refresh());
  }
  ArchiveFaults faults;
  faults.Add(catalog.rest());
  PINTLE_ASSIGN_OR_RETURN(const StateDigest last, VerifyGenerations(files, catalog, faults));
  for (const archive::ClusterSeries::Part& part : catalog.lineage()) {
    PINTLE_RETURN_IF_ERROR(VerifySegments(files, part.series, faults));
    PINTLE_RETURN_IF_ERROR(VerifyIndexes(files, part.series, faults));
  }
  if (const StateDigest wanted = expected.value_or(last); wanted.revision > 0)
    faults.Add(
        VerifyRestore(*past, wanted, expected ? "the running cluster" : "the archive's files"));
  return faults.Summary();
}

}  // namespace pintle::server::cli
