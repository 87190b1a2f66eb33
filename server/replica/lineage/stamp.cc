#include "server/replica/lineage/stamp.h"

#include "proto/parse.h"
#include "proto/pintle/state.pb.h"

namespace pintle::server::replica {

void ToProto(const Stamp& stamp, pintlepb::Stamp& message) {
  message.set_epoch(stamp.epoch);
  message.set_elapsed_ms(absl::ToInt64Milliseconds(stamp.elapsed));
  message.set_unix_ms(absl::ToUnixMillis(stamp.time));
  message.set_error_ms(absl::ToInt64Milliseconds(stamp.error));
}

bool FromProto(const pintlepb::Stamp& message, Stamp& stamp) {
  stamp = {.epoch = message.epoch(),
           .elapsed = absl::Milliseconds(static_cast<int64_t>(message.elapsed_ms())),
           .time = absl::FromUnixMillis(message.unix_ms()),
           .error = absl::Milliseconds(static_cast<int64_t>(message.error_ms()))};
  return stamp.epoch != 0;
}

std::string EncodeStamp(const Stamp& stamp) {
  pintlepb::Stamp message;
  ToProto(stamp, message);
  return message.SerializeAsString();
}

bool DecodeStamp(std::string_view bytes, Stamp& stamp) {
  pintlepb::Stamp message;
  return proto::Parse(bytes, message) && FromProto(message, stamp);
}

}  // namespace pintle::server::replica
