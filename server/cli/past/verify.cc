#include "server/cli/past/verify.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "kv/store.h"
#include "server/backup/restore.h"
#include "server/cli/client/live_keys.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/export.h"
#include "server/cli/past/scratch.h"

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

absl::StatusOr<GenerationDigests> DigestGeneration(const Past& past, const archive::Moment& end) {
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
  PINTLE_RETURN_IF_ERROR(past.Replay(end, /*skips_base=*/false, visit).status());
  const StateDigest of_end = digest(end.revision);
  return GenerationDigests{of_base.value_or(of_end), of_end};
}

// Returns the digest of the last state. A gap is added to `gaps`, so that the rest is still
// checked.
absl::StatusOr<StateDigest> VerifyGenerations(const Past& past, absl::Status& gaps) {
  StateDigest previous;
  const archive::Series* series = nullptr;
  for (const archive::Moment& end : past.Generations()) {
    PINTLE_ASSIGN_OR_RETURN(const GenerationDigests digests, DigestGeneration(past, end));
    const bool continues =
        std::exchange(series, end.series) == end.series && previous.revision == end.base.last;
    if (continues) {
      PINTLE_RETURN_IF_ERROR(CompareDigests(previous, "the earlier files", digests.of_base,
                                            archive::PathOf(series->name, end.base)));
    }
    gaps.Update(past.CheckNothingFollows(end));
    Say(absl::StrCat("Read revisions ", end.base.last, " to ", end.revision, " of ", series->name,
                     continues ? ". Their base equals the writes before it." : "."));
    previous = digests.of_end;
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

}  // namespace

absl::Status VerifyArchive(Past& past, Client* live) {
  // First: by the time the archive has been read, this revision may be compacted.
  std::optional<StateDigest> expected;
  if (live != nullptr) {
    absl::StatusOr<StateDigest> digest = DigestLive(*live);
    if (!digest.ok())
      return base::WithAdvice(digest.status(), "To verify without the cluster, add --offline.");
    expected = *digest;
    PINTLE_ASSIGN_OR_RETURN(const bool is_archived, past.AwaitRevision(expected->revision));
    if (!is_archived) {
      return base::WithAdvice(
          absl::UnavailableError(absl::StrCat("the archive does not reach the cluster's revision ",
                                              expected->revision)),
          "See `pintle status`. To verify without the cluster, add --offline.");
    }
  }
  absl::Status gaps;
  PINTLE_ASSIGN_OR_RETURN(const StateDigest last, VerifyGenerations(past, gaps));
  const std::string reference = expected ? "the running cluster" : "the archive's files";
  const StateDigest wanted = expected.value_or(last);
  PINTLE_ASSIGN_OR_RETURN(const StateDigest restored, RestoreAndDigest(past, wanted.revision));
  PINTLE_RETURN_IF_ERROR(CompareDigests(restored, "the restored store", wanted, reference));
  Say(absl::StrCat("Restored revision ", restored.revision, ". Its ", restored.keys,
                   " keys equal those of ", reference, "."));
  return gaps;
}

}  // namespace pintle::server::cli
