// JSON Patch as kube-apiserver's library applies it. Unlike in RFC 6902, a negative index counts
// from the end, and an absent value or member is null. It needs limits: each copy can double the
// document, and each add can deepen it.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "base/status_macros.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/path.h"
#include "object/model/patch/patch.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr size_t kMaxCopiedBytes = size_t{3} << 20;  // as in kube-apiserver
// Enough to build or empty a list from its front with kMaxJsonPatchOperations.
constexpr size_t kMaxShiftedElements = kMaxJsonPatchOperations * kMaxJsonPatchOperations / 2;

std::optional<size_t> ParsePatchIndex(std::string_view token, size_t end) {
  int64_t index = 0;
  if (token.starts_with('+') && !token.starts_with("+-")) token.remove_prefix(1);
  if (!ParseInteger(token, index)) return std::nullopt;
  if (index < 0) index += static_cast<int64_t>(end);
  if (index < 0 || static_cast<size_t>(index) >= end) return std::nullopt;
  return static_cast<size_t>(index);
}

// Between operations the document may be too deep to recurse into, so values are only moved, or
// measured first.
class JsonPatcher {
 public:
  explicit JsonPatcher(Json& document) : document_(document) {}

  absl::Status Apply(const Json& operation) {
    op_ = StringAt(operation, {"op"});
    if (!At(operation, {"path"}).is_string()) return Missing("operation missing path field");
    const std::string path = StringAt(operation, {"path"});
    const Json& value = At(operation, {"value"});
    if (op_ == "add") return Add(path, value);
    if (op_ == "replace") return Replace(path, value);
    Json taken;
    if (op_ == "remove") return Remove(path, taken);
    if (op_ == "test") {
      PINTLE_ASSIGN_OR_RETURN(const Json* found, path.empty() ? &document_ : Get(path));
      if (*found == value) return absl::OkStatus();
      return absl::FailedPreconditionError(StrCat("testing value ", path, " failed: test failed"));
    }
    if (op_ != "move" && op_ != "copy") return absl::UnknownError("Unexpected kind: " + op_);
    const std::string from = StringAt(operation, {"from"});
    PINTLE_RETURN_IF_ERROR(op_ == "move" ? Remove(from, taken) : Copy(from, taken));
    return Add(path, std::move(taken));
  }

 private:
  struct Place {
    Json* parent = nullptr;  // an object or a list
    std::string key;
    Json* value = nullptr;  // null: absent
  };

  // Whatever precedes the first slash is ignored.
  absl::StatusOr<Place> Find(std::string_view path) {
    Place place{nullptr, "", &document_};
    size_t depth = 0;
    for (size_t slash = path.find('/'); slash != std::string_view::npos;) {
      if (place.value == nullptr || !place.value->is_structured() || ++depth > kMaxJsonDepth)
        return NoSuch("path", path);
      const size_t start = slash + 1;
      slash = path.find('/', start);
      Json& parent = *(place.parent = std::exchange(place.value, nullptr));
      place.key = absl::StrReplaceAll(std::string(path.substr(start, slash - start)),
                                      {{"~1", "/"}, {"~0", "~"}});
      if (parent.is_array()) {
        if (const auto at = ParsePatchIndex(place.key, parent.size())) place.value = &parent[*at];
      } else if (const auto member = parent.find(place.key); member != parent.end()) {
        place.value = &*member;
      }
    }
    if (place.parent == nullptr) return NoSuch("path", path);
    return place;
  }

  absl::StatusOr<const Json*> Get(std::string_view path) {
    static const Json kAbsent;
    PINTLE_ASSIGN_OR_RETURN(const Place place, Find(path));
    if (place.value == nullptr && place.parent->is_array()) return BadKey(path, place);
    return place.value == nullptr ? &kAbsent : place.value;
  }

  absl::Status Add(std::string_view path, Json value) {
    PINTLE_ASSIGN_OR_RETURN(const Place place, Find(path));
    if (place.parent->is_object()) {
      (*place.parent)[place.key] = std::move(value);
      return absl::OkStatus();
    }
    auto& list = place.parent->get_ref<Json::array_t&>();
    const std::optional<size_t> index =
        place.key == "-" ? list.size() : ParsePatchIndex(place.key, list.size() + 1);
    if (!index) return BadKey(path, place);
    list.insert(list.begin() + static_cast<ptrdiff_t>(*index), std::move(value));
    return ChargeShift(list.size() - 1 - *index);
  }

  absl::Status Replace(std::string_view path, const Json& value) {
    Json* target = &document_;
    if (!path.empty() || !value.is_structured()) {
      PINTLE_ASSIGN_OR_RETURN(const Place place, Find(path));
      target = place.parent->is_object() ? &(*place.parent)[place.key] : place.value;
    }
    if (target == nullptr) return NoSuch("key", path);
    *target = value;
    return absl::OkStatus();
  }

  absl::Status Remove(std::string_view path, Json& removed) {
    PINTLE_ASSIGN_OR_RETURN(const Place place, Find(path));
    if (place.value == nullptr) return BadKey(path, place);
    removed = std::move(*place.value);
    if (place.parent->is_object()) {
      place.parent->erase(place.key);
      return absl::OkStatus();
    }
    const size_t index = *ParsePatchIndex(place.key, place.parent->size());
    place.parent->erase(index);
    return ChargeShift(place.parent->size() - index);
  }

  absl::Status Copy(std::string_view from, Json& copy) {
    PINTLE_ASSIGN_OR_RETURN(const Json* source, Get(from));
    const JsonSize size = MeasureJson(*source);
    copied_bytes_ += size.bytes;
    if (size.depth > kMaxJsonDepth || copied_bytes_ > kMaxCopiedBytes)
      return absl::OutOfRangeError("the patch copies too much data");
    copy = *source;
    return absl::OkStatus();
  }

  absl::Status ChargeShift(size_t elements) {
    shifted_elements_ += elements;
    if (shifted_elements_ <= kMaxShiftedElements) return absl::OkStatus();
    return absl::OutOfRangeError("the patch shifts too many list items");
  }

  static absl::Status Missing(std::string_view what) {
    return absl::NotFoundError(StrCat(what, ": missing value"));
  }
  absl::Status NoSuch(const char* what, std::string_view path) const {
    return Missing(StrCat(op_, " operation does not apply: ", op_ == "test" ? "" : "doc ",
                          "is missing ", what, ": ",
                          op_ == "add" || op_ == "remove" ? Quoted(path) : std::string(path)));
  }
  absl::Status BadKey(std::string_view path, const Place& place) const {
    const std::string start = StrCat("error in ", op_, " for path: '", path, "': Unable to ");
    if (place.parent->is_object()) return Missing(start + "remove nonexistent key: " + place.key);
    return absl::NotFoundError(
        StrCat(start, "access invalid index: ", place.key, ": invalid index referenced"));
  }

  std::string op_;
  Json& document_;
  size_t copied_bytes_ = 0;
  size_t shifted_elements_ = 0;
};

// Adds the embedded structs that `path` leads through or ends at.
void AddEmbeddedStructs(Json& document, const Definition* definition, std::string_view path) {
  Json* value = &document;
  for (size_t slash = path.find('/'); slash != std::string_view::npos && definition != nullptr;) {
    const size_t start = slash + 1;
    slash = path.find('/', start);
    const std::string_view key = path.substr(start, slash - start);
    if (value->is_array()) {
      const std::optional<size_t> at = ParsePatchIndex(key, value->size());
      if (!at) return;
      value = &(*value)[*at];
      continue;
    }
    const Field* field = definition->FindField(key);
    if (!value->is_object() || field == nullptr || field->shape == FieldShape::kMap) return;
    AddEmbeddedStruct(*value, field);
    if (!value->contains(key)) return;
    value = &(*value)[field->name];
    definition = field->definition;
  }
}

}  // namespace

bool IsJsonPatch(const Json& patch) {
  return patch.is_null() ||
         (patch.is_array() && std::all_of(patch.begin(), patch.end(), [](const Json& operation) {
            return operation.is_object() || operation.is_null();
          }));
}

absl::Status RunJsonPatch(Json& document, const Json& patch) {
  if (patch.size() > kMaxJsonPatchOperations) return absl::OutOfRangeError("too many operations");
  JsonPatcher patcher(document);
  for (const Json& operation : patch) PINTLE_RETURN_IF_ERROR(patcher.Apply(operation));
  if (MeasureJson(document).depth <= kMaxJsonDepth) return absl::OkStatus();
  return absl::OutOfRangeError("exceeded max depth");
}

Result<Json> ApplyJsonPatch(Json document, const Json& patch, const Definition* definition) {
  if (!IsJsonPatch(patch))
    return BadRequest("json: cannot unmarshal object into Go value of type jsonpatch.Patch");
  if (patch.size() > kMaxJsonPatchOperations)
    return PatchTooLarge(StrCat("The allowed maximum operations in a JSON patch is ",
                                kMaxJsonPatchOperations, ", got ", patch.size()));
  for (const Json& operation : patch) {
    for (const char* member : {"path", "from"})
      AddEmbeddedStructs(document, definition, StringAt(operation, {member}));
  }
  if (!RunJsonPatch(document, patch).ok()) return PatchRejected();
  return document;
}

}  // namespace pintle::model
