#include "kv/record/snapshot.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/fault_point.h"
#include "base/status_macros.h"
#include "kv/record/parts.h"
#include "kv/record/record.h"

namespace pintle::kv {
namespace {

constexpr uint64_t kFormat = 1;
constexpr std::string_view kMagic = "PINTLESN";
constexpr char kHead = 'h';
constexpr char kChunk = 'c';
constexpr char kTrailer = 'e';

// Everything is copied as it is, how far deletion has come too: it is true of these records.
std::string LastKey() { return std::string(1, '\xff'); }

}  // namespace

absl::Status SnapshotWriter::MakeHead() {
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes, content_->Get(StateKey()));
  const auto state = ParseState(bytes);
  if (!state.has_value()) return absl::DataLossError("cannot read the store's state");
  std::string body(kMagic);
  base::AppendFixed64(body, kFormat);
  base::AppendFixed64(body, state->sequence.value());
  base::AppendFixed64(body, state->term);
  base::AppendFixed64(body, static_cast<uint64_t>(state->revision));
  base::AppendFixed64(body, state->hash);
  chain_ = AppendPart(buffer_, kHead, body, 0);
  head_made_ = true;
  return absl::OkStatus();
}

absl::Status SnapshotWriter::MakeChunk() {
  std::string body;
  std::string last;
  PINTLE_RETURN_IF_ERROR(
      content_->Scan(from_, LastKey(), [&](std::string_view key, std::string_view value) {
        base::AppendVarint(body, key.size());
        body.append(key);
        base::AppendVarint(body, value.size());
        body.append(value);
        last = key;
        ++records_;
        return body.size() < kSnapshotChunkBytes;
      }));
  if (body.empty()) {
    records_made_ = true;
    return absl::OkStatus();
  }
  chain_ = AppendPart(buffer_, kChunk, body, chain_);
  from_ = KeyAfter(last);
  base::FaultPoint("kv.snapshot_chunk_read");
  return absl::OkStatus();
}

void SnapshotWriter::MakeTrailer() {
  std::string body;
  base::AppendFixed64(body, records_);
  chain_ = AppendPart(buffer_, kTrailer, body, chain_);
  trailer_made_ = true;
}

absl::Status SnapshotWriter::Fill() {
  if (taken_ < buffer_.size() || trailer_made_) return absl::OkStatus();
  buffer_.clear();
  taken_ = 0;
  if (!head_made_) return MakeHead();
  if (!records_made_) PINTLE_RETURN_IF_ERROR(MakeChunk());
  if (records_made_) MakeTrailer();
  return absl::OkStatus();
}

absl::StatusOr<std::string> SnapshotWriter::Next(size_t max_bytes) {
  std::string out;
  while (out.size() < max_bytes && !done()) {
    PINTLE_RETURN_IF_ERROR(Fill());
    const size_t take = std::min(max_bytes - out.size(), buffer_.size() - taken_);
    out.append(buffer_, taken_, take);
    taken_ += take;
  }
  offset_ += out.size();
  return out;
}

absl::Status SnapshotWriter::SkipTo(uint64_t offset) {
  if (offset < offset_)
    return absl::InvalidArgumentError("a snapshot can only be read sequentially");
  while (offset_ < offset && !done()) {
    PINTLE_RETURN_IF_ERROR(Fill());
    const uint64_t take = std::min<uint64_t>(offset - offset_, buffer_.size() - taken_);
    taken_ += take;
    offset_ += take;
  }
  if (offset_ != offset) return absl::OutOfRangeError("offset is past the end of the snapshot");
  return absl::OkStatus();
}

absl::Status SnapshotReader::Fail(std::string_view what) {
  buffer_.clear();
  const absl::Status failure = absl::DataLossError(
      absl::StrCat("the snapshot is corrupt: ", absl::string_view(what.data(), what.size())));
  return failure_ = failure;
}

absl::Status SnapshotReader::Feed(std::string_view bytes) {
  PINTLE_RETURN_IF_ERROR(failure_);
  buffer_.append(bytes);
  failure_ = FeedParts();
  return failure_;
}

absl::Status SnapshotReader::FeedParts() {
  size_t at = 0;
  while (at < buffer_.size()) {
    if (has_trailer_) return Fail("unexpected data after the trailer");
    // Before there is a head nothing says that this is a snapshot: no waiting for a large part.
    const size_t longest = has_head_ ? kMaxSnapshotChunkBytes : size_t{256};
    const auto part = FirstPart(std::string_view(buffer_).substr(at), longest, chain_);
    if (!part.ok()) return Fail(std::string(part.status().message()));
    if (!part->has_value()) break;
    chain_ = (*part)->checksum;
    PINTLE_RETURN_IF_ERROR(TakePart((*part)->kind, (*part)->body));
    at += (*part)->size;
  }
  buffer_.erase(0, at);
  return absl::OkStatus();
}

absl::Status SnapshotReader::TakePart(char kind, std::string_view body) {
  if ((kind == kHead) == has_head_) return Fail("sections are out of order");
  if (kind == kHead) return TakeHead(body);
  if (kind == kChunk) return TakeChunk(body);
  if (kind == kTrailer) return TakeTrailer(body);
  return Fail("unknown section type");
}

absl::Status SnapshotReader::TakeHead(std::string_view body) {
  base::ByteReader reader(body);
  std::string_view magic;
  uint64_t format = 0;
  uint64_t sequence = 0;
  uint64_t revision = 0;
  reader.TakeBytes(kMagic.size(), magic);
  reader.TakeFixed64(format);
  if (!reader.ok() || magic != kMagic) return Fail("missing header");
  if (format != kFormat) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the snapshot has format ", format, ", but this version supports format ", kFormat));
  }
  reader.TakeFixed64(sequence);
  reader.TakeFixed64(head_.term);
  reader.TakeFixed64(revision);
  reader.TakeFixed64(head_.hash);
  if (!reader.ok() || !reader.empty()) return Fail("invalid header");
  head_.sequence = Sequence(sequence);
  head_.revision = static_cast<int64_t>(revision);
  has_head_ = true;
  return absl::OkStatus();
}

absl::Status SnapshotReader::TakeChunk(std::string_view body) {
  base::ByteReader reader(body);
  BackendBatch batch;
  while (!reader.empty()) {
    std::string_view key;
    std::string_view value;
    if (!reader.TakeDelimited(key) || !reader.TakeDelimited(value)) return Fail("invalid record");
    if (key <= std::string_view(last_key_)) return Fail("records are out of order");
    last_key_ = key;
    ++records_;
    if (key == StateKey()) {
      state_ = value;
      continue;
    }
    batch.Put(std::string(key), std::string(value));
  }
  if (body.empty()) return Fail("empty chunk");
  base::FaultPoint("kv.snapshot_before_chunk");
  PINTLE_RETURN_IF_ERROR(apply_(std::move(batch)));
  base::FaultPoint("kv.snapshot_after_chunk");
  return absl::OkStatus();
}

absl::Status SnapshotReader::TakeTrailer(std::string_view body) {
  base::ByteReader reader(body);
  uint64_t records = 0;
  reader.TakeFixed64(records);
  if (!reader.ok() || !reader.empty() || records != records_) return Fail("records are missing");
  has_trailer_ = true;
  return absl::OkStatus();
}

absl::Status SnapshotReader::Finish() {
  PINTLE_RETURN_IF_ERROR(failure_);
  if (!has_trailer_ || !buffer_.empty()) return Fail("missing or invalid trailer");
  // The head is what the store will say of itself.
  const auto state = ParseState(state_);
  if (!state.has_value() || state->sequence != head_.sequence || state->term != head_.term ||
      state->revision != head_.revision || state->hash != head_.hash) {
    return Fail("the stored position does not match the header");
  }
  // Last of all, whatever its key: a disk that loses the end of this store loses its position
  // first, and nobody takes what is left for a store. Durable with what follows: the position is
  // known to the backend once it is told.
  BackendBatch position;
  position.sequence = head_.sequence;
  position.Put(StateKey(), state_);
  PINTLE_RETURN_IF_ERROR(apply_(std::move(position)));
  base::FaultPoint("kv.snapshot_verified");
  return absl::OkStatus();
}

}  // namespace pintle::kv
