#include <simdjson.h>

#include <utility>
#include <vector>

#include "object/json.h"
#include "server/kube/openapi/decode.h"
#include "server/kube/openapi/json_repair.h"

namespace pintle::server::kube {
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

// Tells `builder` what simdjson has read; false when it wants no more.
bool Tell(const simdjson::dom::element& value, Builder& builder) {
  using Type = simdjson::dom::element_type;
  switch (value.type()) {
    case Type::OBJECT: {
      if (!builder.start_object(0)) return false;
      for (const auto& [name, member] : simdjson::dom::object(value)) {
        std::string key(name);
        if (!builder.key(key) || !Tell(member, builder)) return false;
      }
      return builder.end_object();
    }
    case Type::ARRAY: {
      if (!builder.start_array(0)) return false;
      for (const simdjson::dom::element& item : simdjson::dom::array(value)) {
        if (!Tell(item, builder)) return false;
      }
      return builder.end_array();
    }
    case Type::STRING: {
      std::string text{std::string_view(value)};
      return builder.string(text);
    }
    case Type::INT64: {
      const int64_t number = value;
      return number < 0 ? builder.number_integer(number)
                        : builder.number_unsigned(static_cast<uint64_t>(number));
    }
    case Type::UINT64:
      return builder.number_unsigned(uint64_t(value));
    case Type::DOUBLE:
      return builder.number_float(double(value), "");
    case Type::BOOL:
      return builder.boolean(bool(value));
    case Type::NULL_VALUE:
      return builder.null();
  }
  return false;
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
    Builder builder(problems);
    if (Tell(document, builder)) return std::move(builder.root());
    return absl::InvalidArgumentError("exceeded max depth");
  }
  if (const std::optional<std::string> repaired = ReplaceInvalidCharacters(text))
    return ParseJsonBody(*repaired, problems);
  // Who is slower says where the text goes wrong, and takes numbers of more than 64 bits.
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

}  // namespace pintle::server::kube
