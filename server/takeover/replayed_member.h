// ReplayedMember: a stopped member, opened in memory, with everything applied that its log shows to
// be committed. After a crash, that is more than its store holds.
//
// The member's files are only read. One thread. Errors: those of replica::Member::Open.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "server/replica/member/member.h"
#include "server/storage/data_dir.h"
#include "server/storage/file_system.h"
#include "server/takeover/layout.h"

namespace pintle::server::takeover {

class ReplayedMember {
 public:
  // kWholeLog: also what may have been acknowledged without the member's knowledge. It is then
  // recovered, and on a timeline of its own.
  enum class Extent : uint8_t { kCommitted, kWholeLog };
  static absl::StatusOr<std::unique_ptr<ReplayedMember>> Open(storage::FileSystem& files,
                                                              const Place& own,
                                                              const storage::WalIdentity& identity,
                                                              Extent extent = Extent::kCommitted);
  ~ReplayedMember();

  const replica::Member& member() const { return *member_; }

 private:
  struct Isolation;

  explicit ReplayedMember(storage::FileSystem& files);

  const std::unique_ptr<Isolation> isolation_;
  std::unique_ptr<replica::Member> member_;
};

}  // namespace pintle::server::takeover
