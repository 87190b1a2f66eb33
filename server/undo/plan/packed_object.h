// PackedObject: an object in a tenth of the memory that its document takes, with the fields that
// link it to others at hand. Copies share their bytes. A plain value.
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace pintle::server::undo {

// Its type, and of its metadata the name, namespace, UID, owners, finalizers and deletion time.
nlohmann::json OutlineOf(const nlohmann::json& object);
// The same from its JSON text, of which it parses little. A null: the text is no object.
nlohmann::json OutlineOfText(std::string_view text);

class PackedObject {
 public:
  PackedObject() = default;
  explicit PackedObject(const nlohmann::json& object);

  bool is_null() const { return data_ == nullptr; }
  const nlohmann::json& outline() const;
  nlohmann::json Unpack() const;

 private:
  struct Data {
    nlohmann::json outline;
    std::string bytes;
  };
  std::shared_ptr<const Data> data_;
};

}  // namespace pintle::server::undo
