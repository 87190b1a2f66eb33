#include "server/replica/peers/fixed_hello.h"

#include <cstdint>
#include <string>

#include "base/byte_codec.h"
#include "proto/parse.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {
namespace {

constexpr std::string_view kFixedHelloMagic = "PINTLPRS";

// Past the end of the input, these return 0 and leave the reader failed.
uint32_t NextFixed32(base::ByteReader& reader) {
  uint32_t number = 0;
  return reader.TakeFixed32(number) ? number : 0;
}

uint64_t NextFixed64(base::ByteReader& reader) {
  uint64_t number = 0;
  return reader.TakeFixed64(number) ? number : 0;
}

}  // namespace

bool DecodeFixedHello(std::string_view body, pintlepb::Hello& hello) {
  if (!body.starts_with(kFixedHelloMagic)) return false;
  base::ByteReader reader(body.substr(kFixedHelloMagic.size()));
  hello.set_lowest_version(NextFixed32(reader));
  hello.set_highest_version(NextFixed32(reader));
  hello.set_cluster_id(NextFixed64(reader));
  hello.set_from(NextFixed64(reader));
  // Releases before 1.3.0 differ in the rest. They are rejected, for which their ID is enough.
  if (hello.highest_version() < kLowestPeerProtocol) return reader.ok();
  hello.set_to(NextFixed64(reader));
  hello.set_data_dir_high(NextFixed64(reader));
  hello.set_data_dir_low(NextFixed64(reader));
  hello.set_feature_level(NextFixed32(reader));
  for (uint32_t urls = NextFixed32(reader); urls > 0; --urls) {
    if (!reader.TakeText(*hello.add_peer_urls())) return false;
  }
  hello.set_restored_revision(static_cast<int64_t>(NextFixed64(reader)));
  hello.set_restored_hash(NextFixed64(reader));
  std::string_view status;
  if (!reader.TakeDelimited(status) || !proto::Parse(status, *hello.mutable_timeline_status()))
    return false;
  hello.set_process(NextFixed64(reader));
  uint8_t flags = 0;
  if (!reader.TakeByte(flags)) return false;
  hello.set_is_check((flags & 1) != 0);
  return reader.ok();
}

}  // namespace pintle::server::replica
