// Writes the replicated records of feature levels below 6 (docs/formats/members.md). A member that
// replays an old WAL must store the bytes that its peers stored then, because they are hashed.
// member_codec.h reads them. Pure, any thread.
#pragma once

#include <string>

#include "server/replica/membership/member_list.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::replica {

std::string EncodeFixedMemberList(const MemberList& list);
// Only the dropped members differ from EncodeTimeline.
std::string EncodeFixedTimeline(const Timeline& timeline);

}  // namespace pintle::server::replica
