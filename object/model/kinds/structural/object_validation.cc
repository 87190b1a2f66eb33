#include "object/model/kinds/structural/object_validation.h"

#include <algorithm>
#include <map>
#include <set>

#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/structural/values.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"
#include "re2/re2.h"

namespace pintle::model {
namespace {

// Calls `visit(schema, value, correlation, path)` for each item or member that has a schema.
template <typename Visit>
void ForEachPart(const StructuralSchema& schema, const Json& value, const Correlation& correlation,
                 const std::string& path, Visit visit) {
  for (size_t i = 0; value.is_array() && schema.items != nullptr && i < value.size(); ++i) {
    if (value[i].is_structured())
      visit(*schema.items, value[i], correlation.Item(i), Indexed(path, i));
  }
  for (auto it = value.begin(); value.is_object() && it != value.end(); ++it) {
    const StructuralSchema* member = schema.FindMember(it.key());
    if (member == nullptr || !it->is_structured()) continue;
    visit(*member, *it, correlation.Member(it.key()),
          member == schema.additional.get() ? Keyed(path, it.key()) : ChildPath(path, it.key()));
  }
}

// It may leave out the parts that are as they were.
void FindDuplicates(const StructuralSchema& schema, const Json& value,
                    const Correlation& correlation, const std::string& path, FieldErrors& errors) {
  if (correlation.old() != nullptr && IsSameFrozen(*correlation.old(), value)) return;
  if (value.is_array() && schema.list_type != StructuralSchema::ListType::kAtomic) {
    const bool is_set = schema.list_type == StructuralSchema::ListType::kSet;
    std::map<std::string, int> seen;
    for (size_t i = 0; i < value.size(); ++i) {
      std::string identity = Dump(is_set ? value[i] : KeysOfItem(schema, value[i]));
      if (++seen[identity] == 2)
        errors.Add(
            {FieldError::Type::kDuplicate, Indexed(path, i), "Duplicate value: " + identity});
    }
  }
  ForEachPart(schema, value, correlation, path,
              [&](auto& part, auto& inner, auto&& inner_correlation, auto&& at) {
                FindDuplicates(part, inner, inner_correlation, at, errors);
              });
}

void ValidateEmbedded(const Json& object, const std::string& path, FieldErrors& errors) {
  for (const char* name : {"apiVersion", "kind"}) {
    const Json& value = At(object, {name});
    if (value.is_null()) AddRequired(errors, ChildPath(path, name));
    if (value == "") AddInvalid(errors, ChildPath(path, name), value, "must not be empty");
  }
  const std::string version = StringAt(object, {"apiVersion"}), kind = StringAt(object, {"kind"});
  if (std::ranges::count(version, '/') > 1)
    AddInvalid(errors, ChildPath(path, "apiVersion"), version,
               "unexpected GroupVersion string: " + version);
  if (const Complaints complaints = CheckDns1035Label(Lower(kind));
      !kind.empty() && !complaints.empty())
    AddInvalid(errors, ChildPath(path, "kind"), kind,
               "may have mixed case, but should otherwise match: " + Join(complaints, ","));
  if (At(object, {"metadata"}).is_object()) ValidateEmbeddedMeta(object, path, errors);
}

// With these, rules would only add confusing errors.
bool BlocksRules(const FieldError& error) {
  using enum FieldError::Type;
  return error.type == kNotSupported || error.type == kRequired || error.type == kTooLong ||
         error.type == kTooMany || error.type == kTypeInvalid;
}

bool DiffersOnlyInMetadata(const Json& object, const Json& old) {
  return object.size() == old.size() &&
         std::ranges::all_of(object.get_ref<const Json::object_t&>(), [&](auto& member) {
           return member.first == "metadata" || member.second == At(old, {member.first});
         });
}

FieldErrors ErrorsOfValues(const StructuralSchema& schema, const Json& object,
                           const Correlation& correlation, bool only_status) {
  FieldErrors found;
  if (!only_status) {
    ValidateValues(schema, object, correlation, "", found);
  } else if (const StructuralSchema* status = schema.FindProperty("status");
             status != nullptr && object.contains("status")) {
    ValidateValues(*status, object["status"], correlation.Member("status"), "status", found);
  }
  return found;
}

// Earlier releases did not check these formats, and ratcheting excuses no item of an atomic list.
bool IsOfNewerFormat(const FieldError& error) {
  return Contains(error.message, "Checked value must be") ||
         Contains(error.message, "must be of type k8s");
}

FieldErrors WithoutStoredFormats(const FieldErrors& found, const FieldErrors& stored) {
  const auto without_indexes = [](std::string message) {  // an item may move
    static const re2::RE2 kIndex(R"(\[\d+\])");
    re2::RE2::GlobalReplace(&message, kIndex, "[]");
    return message;
  };
  std::multiset<std::string> excuses;
  for (const FieldError& error : stored) {
    if (IsOfNewerFormat(error)) excuses.insert(without_indexes(error.message));
  }
  FieldErrors added;
  for (const FieldError& error : found) {
    if (excuses.extract(without_indexes(error.message)).empty()) added.Add(error);
  }
  return added;
}

}  // namespace

void ValidateEmbeddedResources(const StructuralSchema& schema, const Json& value,
                               const Correlation& correlation, const std::string& path,
                               FieldErrors& errors) {
  if (!schema.has_untyped_fields) return;
  // Earlier releases stored them unchecked. Comparing at every level would take depth times size.
  const bool is_compared = schema.embedded_resource || value.is_array();
  if (const Json* old = correlation.old();
      old != nullptr && (is_compared ? *old == value : IsSameFrozen(*old, value)))
    return;
  if (schema.embedded_resource && value.is_object() && !path.empty())
    ValidateEmbedded(value, path, errors);
  ForEachPart(schema, value, correlation, path,
              [&](auto& part, auto& inner, auto&& inner_correlation, auto&& at) {
                ValidateEmbeddedResources(part, inner, inner_correlation, at, errors);
              });
}

void ValidateCustomObject(const CustomShape& shape, const Json& object, const Json* old,
                          bool only_status, FieldErrors& errors) {
  // Whatever the schema has become, the finalizers of a deleted object can be removed.
  if (old != nullptr && At(*old, {"metadata"}).contains("deletionTimestamp") &&
      DiffersOnlyInMetadata(object, *old))
    return;
  if (MeasureJson(object).bytes > kMaxCustomObjectBytes)
    return AddTooLong(errors, "<nil>", kMaxCustomObjectBytes);
  const StructuralSchema& schema = shape.schema();
  const Correlation correlation(schema, object, old);
  FieldErrors found = ErrorsOfValues(schema, object, correlation, only_status);
  if (old != nullptr && !found.full() && std::ranges::any_of(found, IsOfNewerFormat))
    found = WithoutStoredFormats(found, ErrorsOfValues(schema, *old, {}, only_status));
  ValidateEmbeddedResources(schema, object, correlation, "", found);
  FieldErrors duplicates, old_duplicates;
  FindDuplicates(schema, object, correlation, "", duplicates);
  if (old != nullptr && !duplicates.empty()) FindDuplicates(schema, *old, {}, "", old_duplicates);
  if (old_duplicates.empty()) found.Append(duplicates);
  errors.Append(found);
  if (!schema.has_expressions) return;
  if (std::ranges::any_of(found, BlocksRules))
    return AddInvalid(errors, "<nil>", nullptr,
                      "some validation rules were not checked because the object was invalid; "
                      "correct the existing "
                      "errors to complete validation");
  cel::Budget budget(cel::kObjectCostLimit);
  ValidateRules(shape.rules(), schema, object, correlation, "", budget, errors);
}

}  // namespace pintle::model
