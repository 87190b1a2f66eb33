// The encodings of a TimelineStatus, for peers and for files. Pure; schema:
// proto/pintle/peer.proto.
#pragma once

#include <string>
#include <string_view>

#include "server/replica/timelines/timeline_status.h"

namespace pintlepb {
class TimelineStatus;
}

namespace pintle::server::replica {

// Both cut the texts and lists that exceed their limits, so that a status fits into a hello.
pintlepb::TimelineStatus ToProto(const TimelineStatus& status);
bool FromProto(const pintlepb::TimelineStatus& in, TimelineStatus& status);
// That message, serialized.
std::string EncodeTimelineStatus(const TimelineStatus& status);
bool DecodeTimelineStatus(std::string_view bytes, TimelineStatus& status);
// The same in hex, for files.
std::string TimelineStatusLine(const TimelineStatus& status);
bool ParseTimelineStatusLine(const std::string& line, TimelineStatus& status);

}  // namespace pintle::server::replica
