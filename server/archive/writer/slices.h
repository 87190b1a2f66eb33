// Reads the Contents of archive files from a frozen store. Errors: the store's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/format/contents.h"
#include "server/archive/format/names.h"
#include "server/replica/lineage/stamp.h"

namespace pintle::server::archive {

// Adds whole revisions after `archived`, about `max_bytes` of them, with the leases that they name.
// Returns the last. OUT_OF_RANGE: a revision is missing, or too large for a file.
absl::StatusOr<int64_t> AddRevisions(const replica::HeldStore& store, int64_t archived,
                                     size_t max_bytes, Contents& contents);

// The next piece of a base, without records after `store.revision`. `cursor` is empty at first, and
// again after the last piece.
absl::Status AddPiece(const replica::HeldStore& store, std::string& cursor, size_t max_bytes,
                      Contents& contents);

// Sets `index` and `auth`. Adds the users and roles, unless `auth` equals `archived_auth`.
absl::Status AddAuth(const kv::BackendReader& store, const std::string& archived_auth,
                     Contents& contents);

// Completes the name of a file that has its revisions and its chain, and adds a segment's marks,
// authors and changes. The changes up to the index `known` are left out. `now`: the capture's
// stamp, if the file has its whole store and a quorum has confirmed that. `latest` dates the
// revisions that the journal lacks.
absl::Status AddJournal(const replica::HeldStore& store, absl::Time latest,
                        const std::optional<replica::Stamp>& now, uint64_t known, FileName& name,
                        Contents& contents);

// After reading `held` from the key `from` has met an unreadable record: whether that is repaired
// by now, or may yet be. The member repairs only what its `current` store cannot read either.
bool MayBeRepaired(const replica::HeldStore& held, const std::string& from,
                   const replica::HeldStore& current);

// 0: it is compacted, or has no record.
absl::StatusOr<uint64_t> ReadWitness(const replica::HeldStore& store, int64_t revision);
absl::StatusOr<int64_t> ReadFirstReadable(const kv::BackendReader& store);

}  // namespace pintle::server::archive
