#include "server/etcd/watch/watch_messages.h"

#include <algorithm>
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

// Fields of mvccpb.Event.
constexpr uint32_t kEventType = 1;
constexpr uint32_t kEventKv = 2;
constexpr uint32_t kEventPrevKv = 3;

// An event as a field of the response: what goes around the store's records.
struct EventFraming {
  explicit EventFraming(const watch::Delivered& delivered) {
    const kv::Event& event = *delivered.event;
    before_kv.Integer(kEventType, static_cast<uint64_t>(event.type))
        .Message(kEventKv, event.kv->size());
    if (delivered.prev_kv != nullptr) before_prev.Message(kEventPrevKv, delivered.prev_kv->size());
    size = before_kv.bytes().size() + event.kv->size() + before_prev.bytes().size() +
           delivered.prev_kv->size();
    size += field.Message(kEvents, size).bytes().size();
  }

  void Append(const watch::Delivered& delivered, std::string& out) const {
    out.append(field.bytes()).append(before_kv.bytes()).append(*delivered.event->kv);
    out.append(before_prev.bytes()).append(*delivered.prev_kv);
  }

  base::WireFields field;
  base::WireFields before_kv;
  base::WireFields before_prev;
  size_t size = 0;
};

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

std::string EncodeEventsHead(const HeaderFacts& facts, int64_t revision, int64_t watch_id,
                             bool fragment, size_t event_bytes) {
  std::string fields = EncodeWatchControl(facts, revision, {.watch_id = watch_id});
  AppendVarintField(fields, kFragment, fragment ? 1 : 0);
  return net::GrpcPrefix(fields.size() + event_bytes) + fields;
}

size_t EncodedBytesOf(const watch::Batch& batch) {
  size_t bytes = 0;
  for (const watch::Delivered& event : batch.events) bytes += EventFraming(event).size;
  return bytes;
}

void AppendEvents(const watch::Batch& batch, size_t offset, size_t count, std::string& out) {
  const size_t end = out.size() + count;
  for (const watch::Delivered& each : batch.events) {
    const EventFraming framing(each);
    for (const std::string_view bytes : std::initializer_list<std::string_view>{
             framing.field.bytes(), framing.before_kv.bytes(), *each.event->kv,
             framing.before_prev.bytes(), *each.prev_kv}) {
      const size_t skipped = std::min(offset, bytes.size());
      offset -= skipped;
      out.append(bytes.substr(skipped, end - out.size()));
    }
  }
}

EventMessages::EventMessages(const HeaderFacts& facts, watch::Batch batch, size_t fragment_bytes)
    : batch_(std::move(batch)) {
  constexpr size_t kLongestId = 11;
  constexpr size_t kMark = 2;
  constexpr size_t kMaxFramingBytes = 20;
  constexpr size_t kMinLargeEventBytes = size_t{16} << 10;
  if (batch_.events.empty()) return;
  AppendMessageField(header_, kHeader, EncodeHeader(facts, batch_.revision));
  size_t total = 0;
  for (const watch::Delivered& event : batch_.events)
    total += kMaxFramingBytes + event.event->kv->size() + event.prev_kv->size();
  // Encoding a large event again for each watch costs nothing beside the copy that this would add.
  const bool is_kept = total / batch_.events.size() < kMinLargeEventBytes;
  if (is_kept) events_.reserve(total);
  Part part;
  for (const watch::Delivered& event : batch_.events) {
    const EventFraming framing(event);
    const size_t size = framing.size;
    const size_t with_it = header_.size() + kLongestId + kMark + part.bytes + size;
    if (fragment_bytes > 0 && part.bytes > 0 && with_it >= fragment_bytes)
      parts_.push_back(std::exchange(part, {.offset = part.offset + part.bytes}));
    if (is_kept) framing.Append(event, events_);
    part.bytes += size;
  }
  parts_.push_back(part);
}

void EventMessages::AppendTo(std::string& out, int64_t watch_id) const {
  if (out.empty()) out.reserve(bytes() + count() * (header_.size() + 32));
  for (const Part& part : parts_) {
    base::WireFields own;  // between header and events
    own.Integer(kWatchId, static_cast<uint64_t>(watch_id))
        .Integer(kFragment, &part == &parts_.back() ? 0 : 1);
    const auto prefix = net::GrpcPrefixBytes(header_.size() + own.bytes().size() + part.bytes);
    out.append(prefix.data(), prefix.size()).append(header_).append(own.bytes());
    if (events_.empty()) {
      AppendEvents(batch_, part.offset, part.bytes, out);
    } else {
      out.append(events_, part.offset, part.bytes);
    }
  }
}

}  // namespace pintle::server::etcd
