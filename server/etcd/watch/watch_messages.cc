#include "server/etcd/watch/watch_messages.h"

#include <utility>

#include "base/byte_codec.h"
#include "net/grpc/grpc_framing.h"

namespace pintle::server::etcd {
namespace {

using base::AppendBytesField;
using base::AppendMessageField;
using base::AppendVarintField;

// Fields of WatchResponse.
constexpr uint32_t kHeader = 1;
constexpr uint32_t kWatchId = 2;
constexpr uint32_t kCreated = 3;
constexpr uint32_t kCanceled = 4;
constexpr uint32_t kCompactRevision = 5;
constexpr uint32_t kCancelReason = 6;
constexpr uint32_t kFragment = 7;
constexpr uint32_t kEvents = 11;

size_t EncodedSize(const watch::Delivered& delivered) {
  const size_t size = delivered.encoded->size();
  return 1 + base::VarintSize(size) + size;
}

}  // namespace

std::string EncodeWatchControl(const HeaderFacts& facts, int64_t revision,
                               const WatchControl& control) {
  std::string out;
  AppendMessageField(out, kHeader, EncodeHeader(facts, revision));
  AppendVarintField(out, kWatchId, static_cast<uint64_t>(control.watch_id));
  AppendVarintField(out, kCreated, control.created ? 1 : 0);
  AppendVarintField(out, kCanceled, control.canceled ? 1 : 0);
  AppendVarintField(out, kCompactRevision, static_cast<uint64_t>(control.compact_revision));
  AppendBytesField(out, kCancelReason, control.cancel_reason);
  return out;
}

EventMessages::EventMessages(const HeaderFacts& facts, watch::Batch batch, size_t fragment_bytes)
    : batch_(std::move(batch)) {
  constexpr size_t kLongestId = 11;
  constexpr size_t kMark = 2;
  if (batch_.events.empty()) return;
  AppendMessageField(header_, kHeader, EncodeHeader(facts, batch_.revision));
  size_t total = 0;
  for (const watch::Delivered& event : batch_.events) total += EncodedSize(event);
  events_.reserve(total);
  Part part;
  for (const watch::Delivered& event : batch_.events) {
    const size_t size = EncodedSize(event);
    const size_t with_it = header_.size() + kLongestId + kMark + part.bytes + size;
    if (fragment_bytes > 0 && part.bytes > 0 && with_it >= fragment_bytes)
      parts_.push_back(std::exchange(part, {.offset = events_.size()}));
    AppendMessageField(events_, kEvents, *event.encoded);
    part.bytes += size;
  }
  parts_.push_back(part);
}

void EventMessages::AppendTo(std::string& out, int64_t watch_id) const {
  for (const Part& part : parts_) {
    base::WireFields own;  // between header and events
    own.Integer(kWatchId, static_cast<uint64_t>(watch_id))
        .Integer(kFragment, &part == &parts_.back() ? 0 : 1);
    out += net::GrpcPrefix(header_.size() + own.bytes().size() + part.bytes);
    out.append(header_).append(own.bytes()).append(events_, part.offset, part.bytes);
  }
}

}  // namespace pintle::server::etcd
