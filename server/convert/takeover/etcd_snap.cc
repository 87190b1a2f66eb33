#include "server/convert/takeover/etcd_snap.h"

#include <utility>

#include "base/crc32c.h"
#include "proto/etcd/files.pb.h"
#include "proto/parse.h"
#include "server/convert/takeover/etcd_writer.h"

namespace pintle::server::takeover {

std::optional<EtcdSnap> ReadEtcdSnap(storage::FileSystem& files, const std::string& folder,
                                     raft::EntryId id) {
  const absl::StatusOr<std::string> file = files.ReadWhole(folder + "/" + EtcdSnapName(id));
  etcdfilepb::SnapFile envelope;
  etcdfilepb::Snapshot snapshot;
  if (!file.ok() || !proto::Parse(*file, envelope) ||
      base::Crc32c(envelope.data()) != envelope.crc() || !proto::Parse(envelope.data(), snapshot))
    return std::nullopt;
  const etcdfilepb::Snapshot::Metadata& metadata = snapshot.metadata();
  const etcdfilepb::ConfState& conf = metadata.conf_state();
  if (metadata.index() != id.index.value() || metadata.term() != id.term.value())
    return std::nullopt;
  // etcd has no joint configurations.
  if (!conf.voters_outgoing().empty() || !conf.learners_next().empty()) return std::nullopt;
  EtcdSnap snap{.v2_store = std::move(*snapshot.mutable_v2_store())};
  for (const uint64_t voter : conf.voters()) snap.conf_state.voters.emplace_back(voter);
  for (const uint64_t learner : conf.learners()) snap.conf_state.learners.emplace_back(learner);
  return snap;
}

}  // namespace pintle::server::takeover
