#include "server/replica/codec/downgrade_codec.h"

#include "proto/parse.h"
#include "proto/pintle/state.pb.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kLongestVersion = 64;

}  // namespace

std::string EncodeDowngrade(std::string_view target) {
  pintlepb::Downgrade message;
  message.set_enabled(!target.empty());
  message.set_version(std::string(target));
  return message.SerializeAsString();
}

bool DecodeDowngrade(std::string_view body, std::string& target) {
  pintlepb::Downgrade message;
  if (!proto::Parse(body, message)) return false;
  target = message.enabled() ? message.version() : "";
  return target.size() <= kLongestVersion;
}

}  // namespace pintle::server::replica
