#include "kv/request_parser.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <variant>

namespace pintle::kv {
namespace {

constexpr int kMaxMessageDepth = 100;  // Protobuf's recursion limit

enum WireType : uint8_t { kVarint, kFixed64, kDelimited, kGroupStart, kGroupEnd, kFixed32 };

constexpr uint32_t NumberField(uint32_t number) { return number << 3 | kVarint; }
constexpr uint32_t BytesField(uint32_t number) { return number << 3 | kDelimited; }

// The fields of one message. A field with an unexpected wire type is an unknown field.
class MessageFields {
 public:
  MessageFields(std::string_view bytes, int depth)
      : at_(bytes.data()), end_(at_ + bytes.size()), depth_(depth) {}

  // False at the end, and after an error.
  [[gnu::always_inline]] bool Next() {
    if (at_ == end_) return false;
    uint64_t tag = 0;
    if (!TakeVarint(5, tag) || (tag_ = static_cast<uint32_t>(tag)) < NumberField(1)) return Fail();
    if ((tag_ & 7) == kVarint) return TakeVarint(10, number_);
    if ((tag_ & 7) != kDelimited) return SkipOther();
    uint64_t size = 0;
    if (!TakeVarint(5, size) || !Skip(size)) return false;
    bytes_ = {at_ - size, size};
    return true;
  }
  bool ok() const { return ok_ && depth_ <= kMaxMessageDepth; }

  uint32_t tag() const { return tag_; }
  int64_t number() const { return static_cast<int64_t>(number_); }
  bool flag() const { return number_ != 0; }
  base::BytesOrView bytes() const { return base::BytesOrView::View(bytes_); }
  MessageFields message() const { return {depth_ < kMaxMessageDepth ? bytes_ : "", depth_ + 1}; }
  template <typename Enum>
  Enum ToEnum(Enum last) const {
    const auto value = static_cast<uint32_t>(number_);  // an enum is an int32
    return static_cast<Enum>(value <= static_cast<uint32_t>(last) ? value : 0xff);
  }

 private:
  bool Fail() {
    at_ = end_;
    return ok_ = false;
  }
  bool Skip(uint64_t size) {
    if (size > static_cast<size_t>(end_ - at_)) return Fail();
    at_ += size;
    return true;
  }
  // Bits beyond 64 are dropped.
  [[gnu::always_inline]] bool TakeVarint(int max_bytes, uint64_t& value) {
    if (at_ == end_) return Fail();
    value = static_cast<uint8_t>(*at_++);
    if (value < 0x80) [[likely]]
      return true;
    value &= 0x7f;
    for (int shift = 7; shift < 7 * max_bytes && at_ != end_; shift += 7) {
      const auto byte = static_cast<uint8_t>(*at_++);
      value |= uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return true;
    }
    return Fail();
  }
  bool SkipOther();

  const char* at_;
  const char* end_;
  int depth_;
  bool ok_ = true;
  uint32_t group_end_ = 0;  // the tag that ends the group which is being skipped
  uint32_t tag_ = 0;
  uint64_t number_ = 0;
  std::string_view bytes_;
};

bool MessageFields::SkipOther() {
  if ((tag_ & 7) == kFixed64) return Skip(8);
  if ((tag_ & 7) == kFixed32) return Skip(4);
  if (tag_ == group_end_) return true;
  if ((tag_ & 7) != kGroupStart || depth_ >= kMaxMessageDepth) return Fail();
  MessageFields group({at_, end_}, depth_ + 1);
  group.group_end_ = tag_ + 1;
  while (group.Next()) {
    if (group.tag_ == group.group_end_) return Skip(static_cast<uint64_t>(group.at_ - at_));
  }
  return Fail();
}

// Each of these merges, as Protobuf does with a message that occurs twice.
bool MergeFields(MessageFields&& fields, TxnRequest& txn);

// clang-format off
bool MergeFields(MessageFields&& fields, RangeRequest& range) {
  while (fields.Next()) {
    switch (fields.tag()) {
      case BytesField(1): range.range.key = fields.bytes(); break;
      case BytesField(2): range.range.end = fields.bytes(); break;
      case NumberField(3): range.limit = fields.number(); break;
      case NumberField(4): range.revision = fields.number(); break;
      case NumberField(5): range.sort_order = fields.ToEnum(SortOrder::kDescend); break;
      case NumberField(6): range.sort_target = fields.ToEnum(SortTarget::kValue); break;
      case NumberField(7): range.serializable = fields.flag(); break;
      case NumberField(8): range.keys_only = fields.flag(); break;
      case NumberField(9): range.count_only = fields.flag(); break;
      case NumberField(10): range.min_mod_revision = fields.number(); break;
      case NumberField(11): range.max_mod_revision = fields.number(); break;
      case NumberField(12): range.min_create_revision = fields.number(); break;
      case NumberField(13): range.max_create_revision = fields.number(); break;
      default: break;
    }
  }
  return fields.ok();
}

bool MergeFields(MessageFields&& fields, PutRequest& put) {
  while (fields.Next()) {
    switch (fields.tag()) {
      case BytesField(1): put.key = fields.bytes(); break;
      case BytesField(2): put.value = fields.bytes(); break;
      case NumberField(3): put.lease = LeaseId(fields.number()); break;
      case NumberField(4): put.prev_kv = fields.flag(); break;
      case NumberField(5): put.ignore_value = fields.flag(); break;
      case NumberField(6): put.ignore_lease = fields.flag(); break;
      default: break;
    }
  }
  return fields.ok();
}

bool MergeFields(MessageFields&& fields, DeleteRangeRequest& deletion) {
  while (fields.Next()) {
    switch (fields.tag()) {
      case BytesField(1): deletion.range.key = fields.bytes(); break;
      case BytesField(2): deletion.range.end = fields.bytes(); break;
      case NumberField(3): deletion.prev_kv = fields.flag(); break;
      default: break;
    }
  }
  return fields.ok();
}

bool MergeFields(MessageFields&& fields, Compare& compare) {
  using Target = Compare::Target;
  Target operand = Target::kVersion;  // which field of the oneof came last
  const auto set_number = [&](Target target) {
    operand = target;
    compare.number = fields.number();
  };
  while (fields.Next()) {
    switch (fields.tag()) {
      case NumberField(1): compare.result = fields.ToEnum(Compare::Result::kNotEqual); break;
      case NumberField(2): compare.target = fields.ToEnum(Target::kLease); break;
      case BytesField(3): compare.range.key = fields.bytes(); break;
      case NumberField(4): set_number(Target::kVersion); break;
      case NumberField(5): set_number(Target::kCreate); break;
      case NumberField(6): set_number(Target::kMod); break;
      case BytesField(7): operand = Target::kValue; compare.value = fields.bytes(); break;
      case NumberField(8): set_number(Target::kLease); break;
      case BytesField(64): compare.range.end = fields.bytes(); break;
      default: break;
    }
  }
  if (operand != compare.target || operand == Target::kValue) compare.number = 0;
  if (operand != Target::kValue) compare.value = {};
  return fields.ok();
}
// clang-format on

template <typename Request>
Request& SelectOp(TxnOp& op) {
  Request* const selected = std::get_if<Request>(&op);
  return selected != nullptr ? *selected : op.emplace<Request>();
}

bool MergeOpField(const MessageFields& fields, TxnOp& op) {
  switch (fields.tag()) {
    case BytesField(1):
      return MergeFields(fields.message(), SelectOp<RangeRequest>(op));
    case BytesField(2):
      return MergeFields(fields.message(), SelectOp<PutRequest>(op));
    case BytesField(3):
      return MergeFields(fields.message(), SelectOp<DeleteRangeRequest>(op));
    case BytesField(4): {
      auto& nested = SelectOp<std::shared_ptr<TxnRequest>>(op);
      if (nested == nullptr) nested = std::make_shared<TxnRequest>();
      return MergeFields(fields.message(), *nested);
    }
    default:
      return true;
  }
}

bool AppendOp(MessageFields&& fields, TxnOps& ops) {
  TxnOp& op = ops.emplace_back(std::in_place_type<std::shared_ptr<TxnRequest>>);
  while (fields.Next()) {
    if (!MergeOpField(fields, op)) return false;
  }
  return fields.ok();
}

// For the current field and its repetitions. Growing by doubling would take up to three times the
// memory, for a request whose length nobody has checked yet. Repeated merges stay linear because
// InlinedVector::reserve, unlike std::vector's, at least doubles.
template <typename List>
void ReserveForRest(const MessageFields& fields, List& list) {
  if (list.size() < list.capacity()) return;
  size_t count = 1;
  for (MessageFields rest = fields; rest.Next();) count += rest.tag() == fields.tag() ? 1 : 0;
  list.reserve(list.size() + count);
}

bool MergeFields(MessageFields&& fields, TxnRequest& txn) {
  bool ok = true;
  while (ok && fields.Next()) {
    if (fields.tag() == BytesField(1)) {
      ReserveForRest(fields, txn.compares);
      ok = MergeFields(fields.message(), txn.compares.emplace_back());
    } else if (fields.tag() == BytesField(2) || fields.tag() == BytesField(3)) {
      TxnOps& ops = fields.tag() == BytesField(2) ? txn.success : txn.failure;
      ReserveForRest(fields, ops);
      ok = AppendOp(fields.message(), ops);
    }
  }
  return ok && fields.ok();
}

}  // namespace

bool ParseRequest(std::string_view bytes, RangeRequest& request) {
  return MergeFields({bytes, 0}, request);
}
bool ParseRequest(std::string_view bytes, PutRequest& request) {
  return MergeFields({bytes, 0}, request);
}
bool ParseRequest(std::string_view bytes, DeleteRangeRequest& request) {
  return MergeFields({bytes, 0}, request);
}
bool ParseRequest(std::string_view bytes, TxnRequest& request) {
  return MergeFields({bytes, 0}, request);
}

}  // namespace pintle::kv
