#include "server/etcd/http/json_transcoder.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "server/etcd/http/gateway_json.h"

namespace pintle::server::etcd {

bool JsonTranscoder::Add(std::string_view bytes, bool is_last, std::string& json) {
  const std::string joined = rest_.empty() ? "" : rest_ + std::string(bytes);
  std::string_view left = rest_.empty() ? bytes : joined;
  while (!failed_) {
    const size_t taken =
        open_.back().type == nullptr ? TakeBytes(left, json) : TakeField(left, json);
    if (taken == 0) break;
    left.remove_prefix(taken);
    offset_ += taken;
    while (offset_ == open_.back().end) CloseValue(json);
  }
  rest_ = left;
  if (failed_ || (is_last && (open_.size() > 1 || !rest_.empty()))) return false;
  if (is_last) CloseValue(json);
  return true;
}

size_t JsonTranscoder::TakeBytes(std::string_view bytes, std::string& json) const {
  const uint64_t missing = open_.back().end - offset_;
  // Base64 pads anything but groups of three.
  const size_t count = bytes.size() >= missing ? missing : bytes.size() / 3 * 3;
  json += absl::Base64Escape({bytes.data(), count});
  return count;
}

size_t JsonTranscoder::TakeField(std::string_view bytes, std::string& json) {
  base::ByteReader reader(bytes);
  uint64_t tag = 0;
  uint64_t number = 0;  // the value, or its length
  if (!reader.TakeVarint(tag) || !reader.TakeVarint(number)) return 0;
  size_t taken = bytes.size() - reader.rest().size();
  const Field* field = open_.back().type->FindFieldByNumber(static_cast<int>(tag >> 3));
  failed_ = field == nullptr;
  if (field == nullptr || (number == 0 && !field->has_presence() && !field->is_repeated()))
    return taken;
  if (field->type() == Field::TYPE_STRING && number > reader.rest().size()) return 0;
  AppendName(*field, json);
  switch (field->type()) {
    case Field::TYPE_BYTES:
      json += '"';
      [[fallthrough]];
    case Field::TYPE_MESSAGE:
      open_.push_back({.type = field->message_type(), .end = offset_ + taken + number});
      break;
    case Field::TYPE_STRING:
      json += QuoteJson(reader.rest().substr(0, number));
      taken += number;
      break;
    case Field::TYPE_UINT32:
      absl::StrAppend(&json, static_cast<uint32_t>(number));
      break;
    case Field::TYPE_INT64:
      absl::StrAppend(&json, "\"", static_cast<int64_t>(number), "\"");
      break;
    case Field::TYPE_UINT64:
      absl::StrAppend(&json, "\"", number, "\"");
      break;
    case Field::TYPE_BOOL:
      json += number != 0 ? "true" : "false";
      break;
    case Field::TYPE_ENUM: {
      const auto* value = field->enum_type()->FindValueByNumber(static_cast<int>(number));
      json += value == nullptr ? absl::StrCat(number) : absl::StrCat("\"", value->name(), "\"");
      break;
    }
    default:
      failed_ = true;
  }
  return taken;
}

void JsonTranscoder::AppendName(const Field& field, std::string& json) {
  const Field* last = std::exchange(open_.back().last_field, &field);
  if (last != nullptr && last != &field && last->is_repeated()) json += ']';
  json += last == nullptr ? '{' : ',';
  if (last != &field)
    absl::StrAppend(&json, "\"", field.name(), field.is_repeated() ? "\":[" : "\":");
}

void JsonTranscoder::CloseValue(std::string& json) {
  const Value value = open_.back();
  open_.pop_back();
  if (value.type == nullptr) {
    json += '"';
  } else if (value.last_field == nullptr) {
    json += "{}";
  } else {
    json += value.last_field->is_repeated() ? "]}" : "}";
  }
}

absl::StatusOr<std::string> BytesToJson(const google::protobuf::Descriptor& type,
                                        std::string_view bytes) {
  std::string json;
  json.reserve(bytes.size() * 3 / 2 + 256);
  if (JsonTranscoder(type).Add(bytes, /*is_last=*/true, json)) return json;
  return absl::InternalError("the response is not a valid " + std::string(type.full_name()));
}

}  // namespace pintle::server::etcd
