#include "object/model/ownership/creator.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "object/model/document/json_write.h"
#include "object/model/ownership/fields.h"
#include "object/model/ownership/value_type.h"

namespace pintle::model::ownership {
namespace {

constexpr size_t kUsualSize = 2048;  // of a pod's; others grow

// Writes the set of paths below a value (field_set.h), member by member.
class Claims {
 public:
  explicit Claims(std::string& out) : out_(out) {}

  // Those of `object`. `there`: it has always been there, if only empty. `untracked`: paths that
  // are nobody's; may be null.
  void Members(const Json& object, const ValueType& type, bool there, const FieldSet* untracked) {
    for (const auto& [name, value] : object.get_ref<const Json::object_t&>()) {
      const std::string element = "f:" + name;
      const FieldSet* below = nullptr;
      if (untracked != nullptr) {
        const auto found = untracked->find(element);
        if (found != untracked->end()) below = &*found;
        if (below != nullptr && below->empty()) continue;
      }
      const ValueType member = type.Member(name);
      const Field* const field = member.element ? nullptr : member.field;
      if (there && IsImpliedZero(value, field)) continue;
      const bool always = field != nullptr && IsAlwaysThere(*field);
      const bool present = IsPresent(value, field);
      // Metadata is nobody's, whatever is in it.
      if (present || always)
        Value(element, present ? value : kNothing, member, (there && always) || below != nullptr,
              below);
    }
  }

 private:
  void Value(std::string_view element, const Json& value, const ValueType& type, bool there,
             const FieldSet* untracked = nullptr) {
    if (there && value.empty()) return;
    if (!there && type.StructureOf(value) == Structure::kMembers) {
      if (const std::vector<const Field*> implied = ImpliedMembers(value, type); !implied.empty()) {
        Json whole = value;
        for (const Field* field : implied) whole[field->name] = nullptr;
        return Value(element, whole, type, there, untracked);
      }
    }
    const size_t begin = out_.size();
    if (out_.back() != '{') out_ += ',';
    AppendJsonString(element, out_);
    out_ += ":{";
    if (value.empty() || Below(value, type, there, untracked)) {
      out_ += '}';
    } else {
      out_.resize(begin);
    }
  }

  // True when the value is a path of the set, or others below it are.
  bool Below(const Json& value, const ValueType& type, bool there, const FieldSet* untracked) {
    const Structure structure = type.StructureOf(value);
    if (structure == Structure::kMembers ? !value.is_object()
                                         : structure == Structure::kLeaf || !value.is_array())
      return true;
    const size_t begin = out_.size();
    if (!there) out_ += kSelf;
    const size_t self = out_.size();
    if (structure == Structure::kMembers) {
      Members(value, type, there, untracked);
    } else if (!Items(value, type)) {
      out_.resize(begin);
      return true;
    }
    if (out_.size() != self) return true;
    out_.resize(begin);
    return !there;
  }

  // False when an item has no key. Items that share one are owned without their members.
  bool Items(const Json& list, const ValueType& type) {
    const std::optional<std::vector<std::string>> elements = ItemElements(type, list);
    if (!elements) return false;
    std::vector<std::pair<std::string_view, const Json*>> items;
    items.reserve(list.size());
    for (size_t i = 0; i < list.size(); ++i) items.emplace_back((*elements)[i], &list[i]);
    std::stable_sort(items.begin(), items.end(),
                     [](const auto& a, const auto& b) { return a.first < b.first; });
    for (size_t i = 0; i < items.size(); ++i) {
      if (i > 0 && items[i - 1].first == items[i].first) continue;
      const bool repeats = i + 1 < items.size() && items[i + 1].first == items[i].first;
      Value(items[i].first, repeats ? kNothing : *items[i].second, type.Item(), false);
    }
    return true;
  }

  static constexpr std::string_view kSelf = "\".\":{}";
  static inline const Json kNothing;

  std::string& out_;
};

void AppendMember(std::string_view name, std::string_view value, std::string& out) {
  out.append(out.back() == '{' ? "\"" : ",\"").append(name).append("\":");
  AppendJsonString(value, out);
}

}  // namespace

std::string OwnersOfNew(const Json& object, const Creator& creator) {
  static const FieldSet kStatusToo = [] {
    FieldSet fields = UntrackedFields();
    fields["f:status"] = Json::object();
    return fields;
  }();
  std::string out;
  out.reserve(kUsualSize);
  out += "[{";
  AppendMember("apiVersion", creator.api_version, out);
  AppendMember("fieldsType", "FieldsV1", out);
  out += ",\"fieldsV1\":{";
  const size_t begin = out.size();
  Claims(out).Members(object, {creator.definition, nullptr, false}, true,
                      creator.sets_status ? &UntrackedFields() : &kStatusToo);
  if (out.size() == begin) return "";
  out += '}';
  AppendMember("manager", creator.manager, out);
  AppendMember("operation", "Update", out);
  AppendMember("time", creator.time, out);
  return out + "}]";
}

}  // namespace pintle::model::ownership
