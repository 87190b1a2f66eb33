#include "server/undo/plan/packed_object.h"

#include <utility>

#include "object/dotted_path.h"

namespace pintle::server::undo {

nlohmann::json OutlineOf(const nlohmann::json& object) {
  nlohmann::json outline;
  for (const char* path :
       {"apiVersion", "kind", "metadata.name", "metadata.namespace", "metadata.uid",
        "metadata.ownerReferences", "metadata.finalizers", "metadata.deletionTimestamp"}) {
    if (const nlohmann::json& value = At(object, path); !value.is_null()) Set(outline, path, value);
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
