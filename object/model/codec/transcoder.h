// Transcoder: the text of an object's JSON to its protobuf message, in one pass.
//
// Purpose: the store keeps JSON, informers ask for protobuf, and a list has a hundred thousand
// objects: so that nothing is built in between, no field costs an allocation, and a pod takes a
// microsecond or two.
//
// The definition says what each value is. Fields come in the order of the text, which protobuf
// leaves open. Left out are names that the definition does not know, null, and values of another
// type than the field's. Texts lose their escapes, bytes their base64; a quantity, an IntOrString
// and a time are small messages; raw parts are kept as they stand. Owner: whoever encodes, one for
// many objects: it keeps its buffer. Threads: one. Limits: kMaxJsonDepth; six times the text is
// reserved, though seldom touched.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "object/model/schema/schema.h"

namespace pintle::model {

class Transcoder {
 public:
  // The message of the object that is `json`, until the next call; `json` is the same afterwards.
  // Nothing: it is no JSON object, or nested too deeply. `definition` has a message.
  std::optional<std::string_view> Message(const Definition& definition, std::string& json);

 private:
  std::unique_ptr<char[]> buffer_;
  size_t capacity_ = 0;
};

}  // namespace pintle::model
