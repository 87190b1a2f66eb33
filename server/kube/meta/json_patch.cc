// JSON Patch (RFC 6902) with limits. The JSON library's own has none: each copy can double the
// document, each add can deepen it, and each move copies its value.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/meta/patch.h"
#include "server/kube/openapi/json_limits.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxCopiedBytes = size_t{3} << 20;  // as in kube-apiserver
// Enough to build or empty a list from its front with kMaxJsonPatchOperations.
constexpr size_t kMaxShiftedElements = kMaxJsonPatchOperations * kMaxJsonPatchOperations / 2;

using PatchPath = std::vector<std::string>;

std::optional<PatchPath> ParsePatchPath(const Json& pointer) {
  if (!pointer.is_string()) return std::nullopt;
  const std::string_view text = pointer.get_ref<const std::string&>();
  PatchPath path;
  if (text.empty()) return path;
  if (text.front() != '/') return std::nullopt;
  for (const std::string_view token : Split(text.substr(1), '/')) {
    if (path.size() == kMaxJsonDepth) return std::nullopt;
    path.push_back(absl::StrReplaceAll({token.data(), token.size()}, {{"~1", "/"}, {"~0", "~"}}));
  }
  return path;
}

std::optional<size_t> ParsePatchIndex(std::string_view token, size_t end) {
  int64_t index = 0;
  if (!ParseInteger(token, index) || index < 0 || static_cast<size_t>(index) >= end)
    return std::nullopt;
  return static_cast<size_t>(index);
}

// Between operations the document may be too deep to recurse into, so values are only moved, or
// measured first.
class JsonPatcher {
 public:
  explicit JsonPatcher(Json& document) : document_(document) {}

  // False if the operation is malformed, does not fit the document, or exceeds a limit.
  bool Apply(const Json& operation) {
    const std::string op = StringAt(operation, {"op"});
    const std::optional<PatchPath> path = ParsePatchPath(At(operation, {"path"}));
    if (!path) return false;
    Json removed;
    if (op == "remove") return Remove(*path, removed);
    if (op == "move" || op == "copy") {
      const std::optional<PatchPath> from = ParsePatchPath(At(operation, {"from"}));
      if (!from) return false;
      if (op == "copy") return Copy(*from, *path);
      return Remove(*from, removed) && Add(*path, std::move(removed));
    }
    const auto value = operation.find("value");
    if (value == operation.end()) return false;
    if (op == "add") return Add(*path, *value);
    Json* const target = Find(*path, path->size());
    // As upstream: an absent member of an object counts as null.
    if (target == nullptr) {
      const Json* const parent = Find(*path, path->size() - 1);
      if (parent == nullptr || !parent->is_object()) return false;
      return op == "replace" ? Add(*path, *value) : op == "test" && value->is_null();
    }
    if (op != "replace") return op == "test" && *target == *value;
    *target = *value;
    return true;
  }

 private:
  // The value at the first `length` tokens of `path`, or null.
  Json* Find(const PatchPath& path, size_t length) {
    Json* value = &document_;
    for (size_t i = 0; i < length && value != nullptr; ++i) {
      if (value->is_array()) {
        const std::optional<size_t> index = ParsePatchIndex(path[i], value->size());
        value = index ? &(*value)[*index] : nullptr;
      } else {
        const auto member = value->find(path[i]);
        value = member == value->end() ? nullptr : &*member;
      }
    }
    return value;
  }

  bool Add(const PatchPath& path, Json value) {
    if (path.empty()) {
      document_ = std::move(value);
      return true;
    }
    Json* const parent = Find(path, path.size() - 1);
    if (parent == nullptr) return false;
    if (parent->is_object() || parent->is_null()) {
      (*parent)[path.back()] = std::move(value);
      return true;
    }
    if (!parent->is_array()) return false;
    auto& list = parent->get_ref<Json::array_t&>();
    const std::optional<size_t> index =
        path.back() == "-" ? list.size() : ParsePatchIndex(path.back(), list.size() + 1);
    if (!index || !ChargeShift(list.size() - *index)) return false;
    list.insert(list.begin() + static_cast<ptrdiff_t>(*index), std::move(value));
    return true;
  }

  bool Remove(const PatchPath& path, Json& removed) {
    Json* const target = Find(path, path.size());
    if (target == nullptr || path.empty()) return false;
    removed = std::move(*target);
    Json& parent = *Find(path, path.size() - 1);
    if (parent.is_object()) return parent.erase(path.back()) == 1;
    const size_t index = *ParsePatchIndex(path.back(), parent.size());
    parent.erase(index);
    return ChargeShift(parent.size() - index);
  }

  bool Copy(const PatchPath& from, const PatchPath& to) {
    const Json* const source = Find(from, from.size());
    if (source == nullptr) return false;
    const JsonSize size = MeasureJson(*source);
    copied_bytes_ += size.bytes;
    return size.depth <= kMaxJsonDepth && copied_bytes_ <= kMaxCopiedBytes && Add(to, *source);
  }

  bool ChargeShift(size_t elements) {
    shifted_elements_ += elements;
    return shifted_elements_ <= kMaxShiftedElements;
  }

  Json& document_;
  size_t copied_bytes_ = 0;
  size_t shifted_elements_ = 0;
};

// kube-apiserver gives no details either.
StatusError JsonPatchRejected() {
  StatusError error;
  error.code = 422;
  error.reason = "Invalid";
  error.message = "the server rejected our request due to an error in our request";
  error.details = Json::object();
  return error;
}

}  // namespace

Result<Json> ApplyJsonPatch(Json document, const Json& patch) {
  if (!patch.is_array())
    return BadRequest("json: cannot unmarshal object into Go value of type jsonpatch.Patch");
  if (patch.size() > kMaxJsonPatchOperations)
    return PatchTooLarge(StrCat("The allowed maximum operations in a JSON patch is ",
                                kMaxJsonPatchOperations, ", got ", patch.size()));
  JsonPatcher patcher(document);
  for (const Json& operation : patch) {
    if (!patcher.Apply(operation)) return JsonPatchRejected();
  }
  if (MeasureJson(document).depth > kMaxJsonDepth) return JsonPatchRejected();
  return document;
}

}  // namespace pintle::server::kube
