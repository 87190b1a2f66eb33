// What an entry of etcd's log becomes in ours: a command with the same effect at the same place.
//
// An entry is an etcdserverpb.InternalRaftRequest: who asked, and one request message under a field
// number, which is our RequestKind; the message is the body of our proposal as it is, except
// that a lease's TTL is raised to the minimum, which etcd does at apply and we do before, and that
// it notes the permissions which that etcd does not check (etcd_rules.h). Those
// that change nothing that is kept (reads, versions, names of members: they say these again, the v2
// API) become entries that do nothing. The same entry becomes the same bytes on every member with
// the same flags, or their logs would not be the same.
//
// Pure functions, any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "raft/entry.h"
#include "server/convert/takeover/etcd_rules.h"
#include "server/convert/takeover/etcd_wal.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server::takeover {

// etcd's flags and release, which decide what an entry does.
struct EtcdSettings {
  int64_t max_learners = 1;
  int64_t min_lease_ttl_seconds = 0;
  std::optional<EtcdVersion> version{};
};

// Errors: FAILED_PRECONDITION, with the entry and what to do: a change of members, a password that
// only etcd 3.4 would hash, a request that is not known.
absl::StatusOr<raft::Entry> Translated(const raft::EntryId& id, EtcdEntryType type,
                                       std::string_view data, const EtcdSettings& settings = {});

// FAILED_PRECONDITION for an entry that only etcd can apply.
absl::Status RefusedEntry(const raft::EntryId& id, std::string_view what);

// Neither keys, leases, users nor alarms are changed by it, though members may be.
bool KeepsContent(EtcdEntryType type, std::string_view data);

// nullopt: the entry grants none.
std::optional<int64_t> LeaseGrantedIn(std::string_view data);

struct Login {
  std::string user;
  std::string token;
};
// The simple tokens that the entry may issue; none if it is not a login. A token ends in an index:
// first the entry's own, as in etcd 3.4 and Pintle, then the one before, as in etcd 3.5.
std::vector<Login> LoginsIn(raft::Index index, std::string_view data);

// The inverse of Translated, for a kind of request that etcd has.
std::string EncodeEtcdRequest(uint64_t id, const replica::DecodedProposal& proposal);

}  // namespace pintle::server::takeover
