#include <simdjson.h>

#include <utility>
#include <vector>

#include "object/model/codec/decode.h"
#include "object/model/document/json.h"
#include "object/model/document/json_repair.h"

namespace pintle::model {
namespace {

// Builds the document while it is read, so that depth and duplicate keys are seen.
class Builder : public nlohmann::json_sax<Json> {
 public:
  explicit Builder(StrictProblems* problems) : problems_(problems) {}

  bool null() override { return Put(nullptr); }
  bool boolean(bool value) override { return Put(value); }
  bool number_integer(int64_t value) override { return Put(value); }
  bool number_unsigned(uint64_t value) override { return Put(value); }
  bool number_float(double value, const std::string&) override { return Put(value); }
  bool string(std::string& value) override { return Put(std::move(value)); }
  bool binary(Json::binary_t&) override { return false; }
  bool start_object(size_t) override { return Open(Json::object()); }
  bool start_array(size_t) override { return Open(Json::array()); }
  bool end_object() override { return Close(); }
  bool end_array() override { return Close(); }

  bool key(std::string& name) override {
    Level& level = open_.back();
    auto& members = level.value->get_ref<Json::object_t&>();
    // Most are written in order.
    const size_t before = members.size();
    const auto member = members.try_emplace(members.end(), std::move(name));
    level.member = &*member;
    if (problems_ != nullptr && members.size() == before &&
        problems_->messages.size() < kMaxStrictProblems) {
      problems_->messages.push_back("duplicate field \"" + Path() + "\"");
    }
    return true;
  }

  bool parse_error(size_t position, const std::string&,
                   const nlohmann::detail::exception&) override {
    error_position_ = position;
    return false;
  }

  Json& root() { return root_; }
  bool too_deep() const { return too_deep_; }
  size_t error_position() const { return error_position_; }

 private:
  struct Level {
    Json* value;
    Json::object_t::value_type* member;  // that is being read; objects only
  };

  Json* Place(Json value) {
    Json* slot = &root_;
    if (!open_.empty()) {
      Json& parent = *open_.back().value;
      if (parent.is_array()) {
        parent.push_back(std::move(value));
        return &parent.back();
      }
      slot = &open_.back().member->second;
    }
    *slot = std::move(value);
    return slot;
  }

  bool Put(Json value) {
    Place(std::move(value));
    return true;
  }

  bool Open(Json empty) {
    if (open_.size() >= static_cast<size_t>(kMaxJsonDepth)) {
      too_deep_ = true;
      return false;
    }
    open_.push_back({Place(std::move(empty)), nullptr});
    return true;
  }

  bool Close() {
    open_.pop_back();
    return true;
  }

  std::string Path() const {
    std::string path;
    for (const Level& level : open_) {
      if (level.value->is_array()) {
        path += "[" + std::to_string(level.value->size() - 1) + "]";
      } else {
        if (!path.empty()) path += ".";
        path += level.member->first;
      }
    }
    return path;
  }

  StrictProblems* problems_;
  Json root_;
  std::vector<Level> open_;
  bool too_deep_ = false;
  size_t error_position_ = 0;
};

// Sets `unusual` for what Builder has to report: too much depth, or a duplicate key.
Json DocumentOf(simdjson::dom::element value, int depth, bool& unusual) {
  using Type = simdjson::dom::element_type;
  const Type type = value.type();
  if ((type == Type::OBJECT || type == Type::ARRAY) && depth >= kMaxJsonDepth) {
    unusual = true;
    return nullptr;
  }
  switch (type) {
    case Type::OBJECT: {
      Json object(Json::value_t::object);
      auto& members = object.get_ref<Json::object_t&>();
      const simdjson::dom::object parsed = value.get_object().value_unsafe();
      for (const auto [name, member] : parsed) {
        const size_t before = members.size();
        // Most are written in order.
        members.emplace_hint(members.end(), name, DocumentOf(member, depth + 1, unusual));
        if (members.size() == before) unusual = true;
      }
      return object;
    }
    case Type::ARRAY: {
      Json array(Json::value_t::array);
      auto& items = array.get_ref<Json::array_t&>();
      const simdjson::dom::array parsed = value.get_array().value_unsafe();
      items.reserve(parsed.size());
      for (const simdjson::dom::element item : parsed)
        items.push_back(DocumentOf(item, depth + 1, unusual));
      return array;
    }
    case Type::STRING:
      return value.get_string().value_unsafe();
    case Type::INT64: {
      const int64_t number = value.get_int64().value_unsafe();
      return number < 0 ? Json(number) : Json(static_cast<uint64_t>(number));
    }
    case Type::UINT64:
      return value.get_uint64().value_unsafe();
    case Type::DOUBLE:
      return value.get_double().value_unsafe();
    case Type::BOOL:
      return value.get_bool().value_unsafe();
    case Type::NULL_VALUE:
      break;
  }
  return nullptr;
}

}  // namespace

std::string StrictProblems::StrictError() const {
  std::string text = "strict decoding error: ";
  if (!yaml.empty()) text += "yaml: unmarshal errors:";
  for (const std::string& each : yaml) text += "\n  " + each;
  for (size_t i = 0; i < messages.size(); ++i) {
    if (i > 0 || !yaml.empty()) text += ", ";
    text += messages[i];
  }
  return text;
}

absl::StatusOr<Json> ParseJsonBody(std::string_view text, StrictProblems* problems) {
  // A parser allocates about fifteen times the size of its text, so only small ones are kept.
  constexpr size_t kMaxReusedBytes = size_t{64} << 10;
  thread_local simdjson::dom::parser reused;
  simdjson::dom::parser fresh;
  simdjson::dom::parser& parser = text.size() <= kMaxReusedBytes ? reused : fresh;
  simdjson::dom::element document;
  // An empty view may be null, which simdjson would pass to memcpy.
  if (!text.empty() && parser.parse(text.data(), text.size()).get(document) == simdjson::SUCCESS) {
    bool unusual = false;
    if (Json built = DocumentOf(document, 0, unusual); !unusual) return built;
  } else if (const std::optional<std::string> repaired = ReplaceInvalidCharacters(text)) {
    return ParseJsonBody(*repaired, problems);
  }
  // The slower parser says what is wrong and where, and takes numbers of more than 64 bits.
  Builder builder(problems);
  if (Json::sax_parse(text.begin(), text.end(), &builder)) return std::move(builder.root());
  if (builder.too_deep()) return absl::InvalidArgumentError("exceeded max depth");
  const size_t at = builder.error_position();
  if (at == 0 || at > text.size()) {
    return absl::InvalidArgumentError("unexpected end of JSON input");
  }
  return absl::InvalidArgumentError("invalid character '" + std::string(1, text[at - 1]) +
                                    "' looking for beginning of value");
}

}  // namespace pintle::model
