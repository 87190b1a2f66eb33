// Writes the replicated records and entries of feature levels below 6, byte for byte as release
// 1.2.0 does (docs/formats/members.md). membership/member_codec.h reads them. Pure, any thread.
#pragma once

#include <cstdint>
#include <string>

#include "kv/read_view.h"
#include "server/replica/membership/member_list.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::replica {

std::string EncodeFixedMemberList(const MemberList& list);
std::string EncodeFixedMemberChange(const MemberChange& change);
std::string EncodeFixedFeatureLevel(uint32_t level);
std::string EncodeFixedPasswords(const kv::auth::AuthState& auth, uint32_t feature_level);
// Only the dropped members differ from EncodeTimeline.
std::string EncodeFixedTimeline(const Timeline& timeline);

}  // namespace pintle::server::replica
