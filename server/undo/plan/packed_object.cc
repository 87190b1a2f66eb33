#include "server/undo/plan/packed_object.h"

#include <algorithm>
#include <utility>

#include "absl/functional/function_ref.h"
#include "base/bounded_json.h"
#include "object/dotted_path.h"
#include "object/text.h"

namespace pintle::server::undo {
namespace {

constexpr const char* kOutlinedType[] = {"apiVersion", "kind"};
constexpr const char* kOutlinedMetadata[] = {
    "name", "namespace", "uid", "ownerReferences", "finalizers", "deletionTimestamp"};

// Splits the text of a JSON object into its members, without parsing their values. It does not
// check the text, and visits nothing if that is no object.
void ForEachMemberText(
    std::string_view text,
    absl::FunctionRef<void(std::string_view name, std::string_view value)> visit) {
  text = Trim(text);
  if (!text.starts_with('{')) return;
  std::string_view name;
  size_t value_begin = 0;  // 0: the member's colon is yet to come
  int depth = 0;
  for (size_t i = 1; i < text.size() && depth >= 0; ++i) {
    const char each = text[i];
    if (each == '"') {
      const size_t begin = ++i;
      while (i < text.size() && text[i] != '"') i += text[i] == '\\' ? 2 : 1;
      if (value_begin == 0) name = text.substr(begin, i - begin);
    } else if (each == '{' || each == '[') {
      ++depth;
    } else if (each == '}' || each == ']') {
      --depth;
    } else if (each == ':' && depth == 0) {
      value_begin = i + 1;
    }
    if (value_begin != 0 && (depth < 0 || (depth == 0 && each == ','))) {
      visit(name, text.substr(value_begin, i - value_begin));
      value_begin = 0;
    }
  }
}

}  // namespace

nlohmann::json OutlineOf(const nlohmann::json& object) {
  nlohmann::json outline;
  for (const char* name : kOutlinedType) {
    if (const nlohmann::json& value = At(object, name); !value.is_null()) outline[name] = value;
  }
  const nlohmann::json& metadata = At(object, "metadata");
  for (const char* name : kOutlinedMetadata) {
    if (const nlohmann::json& value = At(metadata, name); !value.is_null())
      outline["metadata"][name] = value;
  }
  return outline;
}

nlohmann::json OutlineOfText(std::string_view text) {
  nlohmann::json outline;
  const auto take = [](std::string_view value, nlohmann::json& into, std::string_view name) {
    nlohmann::json parsed = base::ParseJson(value);
    if (!parsed.is_null() && !parsed.is_discarded()) into[std::string(name)] = std::move(parsed);
  };
  ForEachMemberText(text, [&](std::string_view name, std::string_view value) {
    if (std::ranges::count(kOutlinedType, name) > 0) take(value, outline, name);
    if (name != "metadata") return;
    ForEachMemberText(value, [&](std::string_view field, std::string_view of_field) {
      if (std::ranges::count(kOutlinedMetadata, field) > 0)
        take(of_field, outline["metadata"], field);
    });
  });
  return outline;
}

PackedObject::PackedObject(const nlohmann::json& object) {
  if (object.is_null()) return;
  Data data{OutlineOf(object), ""};
  nlohmann::json::to_msgpack(object, data.bytes);
  data.bytes.shrink_to_fit();
  data_ = std::make_shared<const Data>(std::move(data));
}

const nlohmann::json& PackedObject::outline() const {
  static const nlohmann::json kNone;
  return is_null() ? kNone : data_->outline;
}

nlohmann::json PackedObject::Unpack() const {
  return is_null() ? nlohmann::json() : nlohmann::json::from_msgpack(data_->bytes);
}

}  // namespace pintle::server::undo
