#include "server/undo/plan/packed_object.h"

#include <optional>
#include <utility>

#include "base/bounded_json.h"
#include "object/dotted_path.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::server::undo {
namespace {

constexpr const char* kOutlinedType[] = {"apiVersion", "kind"};
constexpr const char* kOutlinedMetadata[] = {
    "name", "namespace", "uid", "ownerReferences", "finalizers", "deletionTimestamp"};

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
  constexpr int kMaxDepth = 100;  // what is deeper is left to the parser below
  // A response ends with a line feed, which the fast parser does not accept.
  const std::optional<model::Json> frozen = model::ParseFrozen(Trim(text), kMaxDepth);
  if (!frozen) return OutlineOf(base::ParseJson(text));
  nlohmann::json outline;
  const auto copy = [](const model::Json& value) {
    return value.is_string() ? nlohmann::json(value.get_ref<const std::string&>())
                             : base::ParseJson(model::Dump(value));
  };
  for (const char* name : kOutlinedType) {
    if (const model::Json& value = model::At(*frozen, {name}); !value.is_null())
      outline[name] = copy(value);
  }
  for (const char* name : kOutlinedMetadata) {
    if (const model::Json& value = model::At(*frozen, {"metadata", name}); !value.is_null())
      outline["metadata"][name] = copy(value);
  }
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
