#include "server/convert/takeover/rehearsal.h"

#include <memory>
#include <utility>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/convert/offline/isolation.h"
#include "server/convert/takeover/live_files.h"
#include "server/replica/member/replica_node.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/store/segment_store.h"

namespace pintle::server::takeover {
namespace {

absl::Status Rehearse(storage::FileSystem& files, const Standby::Options& options) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Standby> standby, Standby::Prepare(options));
  const std::string own_dir = Beside(options.target).data_dir;
  const auto identity = storage::IdentityIn(files, own_dir);
  if (standby == nullptr || !identity.ok())
    return absl::InternalError("the scratch files are gone");
  replica::ReplicaOptions replica{
      .member = {.cluster_id = identity->cluster_id,
                 .member_id = identity->member_id,
                 .data_dir = own_dir,
                 .standby = true},
      .host = std::make_shared<offline::IsolatedHost>([&files](const std::string& folder) {
        return storage::SegmentStore::Open({.directory = folder, .files = &files});
      }),
      .make_transport = [](net::EventLoop&) { return std::make_unique<offline::NoPeers>(); }};
  replica.member.IgnoreSpace();
  PINTLE_ASSIGN_OR_RETURN(const auto node, replica::ReplicaNode::Start(replica));
  return standby->TakeOver(node->member());
}

}  // namespace

Rehearsal::Rehearsal(Standby::Options options) {
  options.wait = [this](absl::Duration time) {
    absl::SleepFor(time);
    return !is_ending_;
  };
  thread_ = std::thread([options = std::move(options)] {
    const auto files = storage::MakePosixFileSystem();
    const absl::Status ended = Rehearse(*files, options);
    storage::WriteDurably(*files, options.target.data_dir + kErrorFile,
                          std::string(ended.message()))
        .IgnoreError();
  });
}

Rehearsal::~Rehearsal() {
  is_ending_ = true;
  thread_.join();
}

}  // namespace pintle::server::takeover
