#include "object/model/kinds/structural/values.h"

#include <cmath>
#include <limits>
#include <utility>

#include "object/model/codec/decode.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// Go has int64 and float64, and prints a whole float without a fraction.
void CanonicalizeNumber(Json& number) {
  if (number.is_number_unsigned() && number.get<uint64_t>() > std::numeric_limits<int64_t>::max()) {
    number = number.get<double>();
  } else if (number.is_number_float()) {
    const double real = number.get<double>();
    if (std::trunc(real) == real && std::abs(real) < 0x1p63) number = static_cast<int64_t>(real);
  }
}

const Definition& EmbeddedMetadata() {
  static const Definition& metadata =
      *BuiltInSchema().Find("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta");
  return metadata;
}

bool IsCanonicalScalar(FrozenValue value) {
  if (value.is_string()) return true;
  Json scalar = JsonOf(value);
  const Json::value_t type = scalar.type();
  CanonicalizeNumber(scalar);
  return scalar.type() == type;
}

// Whether Pruner::Visit would change and report nothing.
bool IsPruned(const StructuralSchema* schema, bool keeps, FrozenValue value) {
  if (!value.is_structured()) return IsCanonicalScalar(value);
  keeps = keeps || (schema != nullptr && schema->keeps_unknown_fields);
  const StructuralSchema* const items = schema == nullptr ? nullptr : schema->items.get();
  const bool keeps_others = keeps || (schema != nullptr && schema->any_additional);
  std::string buffer;
  for (const FrozenValue part : value) {
    if (value.is_array()) {
      if (!IsPruned(items, keeps, part)) return false;
      continue;
    }
    if (schema != nullptr && schema->embedded_resource && IsResourceField(part.name(buffer))) {
      const bool is_decoded = part.name(buffer) == "metadata"
                                  ? IsDecodedText(EmbeddedMetadata(), JsonOf(part)) &&
                                        !Contains(part.text(), R"("managedFields":[])")
                                  : part.is_string();
      if (!is_decoded) return false;
      continue;
    }
    const StructuralSchema* const member =
        schema == nullptr ? nullptr : schema->FindMember(part.name(buffer));
    if (member == nullptr ? !keeps_others : part.is_null() && !member->nullable) return false;
    if (!IsPruned(member, member == nullptr, part)) return false;
  }
  return true;
}

// Whether FillDefaults would add nothing.
bool HasCustomDefaults(const StructuralSchema& schema, FrozenValue value) {
  if (!schema.has_defaults) return true;
  if (value.is_null()) return schema.nullable || schema.default_value == nullptr;
  auto missing = std::ranges::count_if(schema.properties, [&](const auto& property) {
    return value.is_object() && property.second->default_value != nullptr;
  });
  std::string buffer;
  for (const FrozenValue part : value) {
    const StructuralSchema* const below =
        value.is_array() ? schema.items.get() : schema.FindMember(part.name(buffer));
    if (below == nullptr) continue;
    if (!HasCustomDefaults(*below, part)) return false;
    if (value.is_object() && below != schema.additional.get() && below->default_value != nullptr)
      --missing;
  }
  return missing == 0;
}

class Pruner {
 public:
  explicit Pruner(Nulls nulls) : nulls_(nulls) {}

  // `schema` null: none. `keeps`: fields without a schema stay.
  void Visit(const StructuralSchema* schema, bool keeps, Json& value) {
    if (const std::optional<FrozenValue> frozen = FrozenOf(value)) {
      if (IsPruned(schema, keeps, *frozen)) return;
      ThawAll(value);  // or each level would look again
    }
    keeps = keeps || (schema != nullptr && schema->keeps_unknown_fields);
    if (value.is_object()) return VisitMembers(schema, keeps, /*is_root=*/false, value);
    if (!value.is_array()) return CanonicalizeNumber(value);
    const size_t length = path_.size();
    for (size_t i = 0; i < value.size(); ++i) {
      StrAppend(&path_, "[", i, "]");
      Visit(schema == nullptr ? nullptr : schema->items.get(), keeps, value[i]);
      path_.resize(length);
    }
  }

  void VisitMembers(const StructuralSchema* schema, bool keeps, bool is_root, Json& object) {
    const bool is_resource = is_root || (schema != nullptr && schema->embedded_resource);
    const size_t length = path_.size();
    for (auto it = object.begin(); it != object.end();) {
      StrAppend(&path_, length == 0 ? "" : ".", it.key());
      const bool stays = is_resource && IsResourceField(it.key())
                             ? is_root || DecodeEmbedded(it.key(), *it)
                             : VisitMember(schema, keeps, it.key(), *it);
      it = stays ? std::next(it) : object.erase(it);
      path_.resize(length);
    }
  }

  PruneReport TakeReport() {
    for (const std::string& path : unknown_metadata_) NoteUnknown(path);
    return std::move(report_);
  }

 private:
  // These two return whether the member stays.
  bool VisitMember(const StructuralSchema* parent, bool keeps, const std::string& name,
                   Json& value) {
    const StructuralSchema* schema = parent == nullptr ? nullptr : parent->FindMember(name);
    if (schema == nullptr && !keeps && (parent == nullptr || !parent->any_additional)) {
      NoteUnknown(path_);
      report_.has_unknown_content = true;
      return false;
    }
    if (schema != nullptr && value.is_null())
      return schema->nullable || schema->default_value != nullptr ||
             (nulls_ == Nulls::kKeep &&
              (schema->type != StructuralSchema::Type::kAny || schema->int_or_string));
    Visit(schema, schema == nullptr && (keeps || parent->any_additional), value);
    return true;
  }

  bool DecodeEmbedded(const std::string& name, Json& value) {
    if (name != "metadata") {
      if (!value.is_string() && !value.is_null()) NoteError("must be a string");
      return !value.is_null();
    }
    if (value.is_null()) return false;
    StrictProblems problems;
    const absl::Status decoded = DecodeObject(EmbeddedMetadata(), value, &problems);
    if (!decoded.ok()) NoteError(std::string(decoded.message()));
    for (const std::string& message : problems.messages) {  // unknown field "x"
      const size_t quote = message.find('"');
      if (unknown_metadata_.size() == kMaxStrictProblems) break;
      unknown_metadata_.push_back(
          StrCat(path_, ".", message.substr(quote + 1, message.size() - quote - 2)));
    }
    for (const char* part :
         {"labels", "annotations", "ownerReferences", "finalizers", "managedFields"}) {
      if (value.is_object() && At(value, {part}).empty()) value.erase(part);
    }
    return true;
  }

  void NoteUnknown(const std::string& path) {
    if (report_.unknown.size() < kMaxStrictProblems) report_.unknown.push_back(path);
  }
  void NoteError(const std::string& why) {
    if (report_.error.empty()) report_.error = StrCat(path_, ": Invalid value: ", why);
  }

  const Nulls nulls_;
  std::string path_;
  PruneReport report_;
  std::vector<std::string> unknown_metadata_;  // of embedded objects; upstream lists them last
};

void FillDefaults(const StructuralSchema& schema, Json& value, size_t& added_bytes) {
  if (added_bytes > kMaxCustomObjectBytes) return;
  if (const std::optional<FrozenValue> frozen = FrozenOf(value)) {
    if (HasCustomDefaults(schema, *frozen)) return;
    ThawAll(value);
  }
  if (value.is_null() && !schema.nullable && schema.default_value != nullptr) {
    added_bytes += MeasureJson(*schema.default_value).bytes;
    value = *schema.default_value;
  }
  if (value.is_array() && schema.items != nullptr) {
    for (Json& item : value) FillDefaults(*schema.items, item, added_bytes);
  }
  if (!value.is_object()) return;
  for (const auto& [name, property] : schema.properties) {
    if (property->default_value == nullptr || value.contains(name)) continue;
    added_bytes += name.size() + MeasureJson(*property->default_value).bytes;
    value[name] = *property->default_value;
  }
  for (auto it = value.begin(); it != value.end(); ++it) {
    if (const StructuralSchema* member = schema.FindMember(it.key()))
      FillDefaults(*member, *it, added_bytes);
  }
  // A default may name metadata that this release does not have.
  if (added_bytes > 0 && schema.embedded_resource && value.contains("metadata"))
    DecodeObject(EmbeddedMetadata(), value["metadata"], nullptr).IgnoreError();
}

}  // namespace

PruneReport PruneCustomObject(const StructuralSchema& schema, Json& object, Nulls nulls) {
  Pruner pruner(nulls);
  if (object.is_object())
    pruner.VisitMembers(&schema, schema.keeps_unknown_fields, /*is_root=*/true, object);
  return pruner.TakeReport();
}

PruneReport PruneCustomValue(const StructuralSchema& schema, Json& value) {
  Pruner pruner(Nulls::kPrune);
  pruner.Visit(&schema, /*keeps=*/false, value);
  return pruner.TakeReport();
}

void DefaultCustomValue(const StructuralSchema& schema, Json& value) {
  size_t added_bytes = 0;
  FillDefaults(schema, value, added_bytes);
}

}  // namespace pintle::model
