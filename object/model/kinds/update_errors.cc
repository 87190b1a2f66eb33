#include "object/model/kinds/update_errors.h"

#include <set>

#include "object/model/document/path.h"
#include "object/model/kinds/validation.h"
#include "re2/re2.h"

namespace pintle::model {
namespace {

// `old`, without a list of addresses that the update changes. As upstream, a stored address that is
// forbidden must not get a new port or become ready.
Json WithoutChangedAddresses(const Resource& resource, const Json& object, Json old) {
  static constexpr struct {
    const char *kind, *parent, *list;  // no parent: the object itself
  } kLists[] = {{"EndpointSlice", nullptr, "endpoints"},
                {"Endpoints", nullptr, "subsets"},
                {"Service", "spec", "externalIPs"}};
  for (const auto& [kind, parent, list] : kLists) {
    if (resource.kind != kind) continue;
    const Json& now = parent == nullptr ? object : At(object, {parent});
    Json& before = parent == nullptr ? old : MakeObject(old, parent);
    if (At(now, {list}) != At(before, {list})) before.erase(list);
  }
  return old;
}

std::string ErrorIdentity(const FieldError& error) {
  static const re2::RE2 kIndex(R"(\[\d+\])");
  std::string_view text = error.message;
  const size_t value_end = text.starts_with("Invalid value: {")    ? text.rfind("}: ")
                           : text.starts_with("Invalid value: [{") ? text.rfind("}]: ")
                                                                   : std::string_view::npos;
  if (value_end != std::string_view::npos) text.remove_prefix(value_end);
  std::string identity = error.field;
  re2::RE2::GlobalReplace(&identity, kIndex, "[]");
  return identity.append(text);
}

// `stored`: the errors of the stored object, by two ways to validate it.
FieldErrors WithoutStoredErrors(const FieldErrors& errors, const FieldErrors (&stored)[2]) {
  std::multiset<std::string> excuses[2];
  for (const int way : {0, 1}) {
    for (const FieldError& error : stored[way]) excuses[way].insert(ErrorIdentity(error));
  }
  FieldErrors added;
  for (const FieldError& error : errors) {
    const std::string identity = ErrorIdentity(error);
    bool is_excused = false;
    for (auto& each : excuses) is_excused |= !each.extract(identity).empty();
    if (!is_excused) added.Add(error);
  }
  return added;
}

}  // namespace

FieldErrors NewErrorsOf(const Resource& resource, const Subresource* subresource,
                        const Json& object, const Json& old) {
  const bool is_built_in = resource.shape == nullptr;
  const bool is_part = subresource != nullptr && subresource->scope == UpdateScope::kPart;
  const bool metadata_changed = At(object, {"metadata"}) != At(old, {"metadata"});
  const auto validate = [&](const Json& now, const Json* before) {
    FieldErrors errors;
    if (metadata_changed) ValidateObjectMeta(now, resource, errors);
    if (is_built_in && (!is_part || before == nullptr)) resource.validate(now, before, errors);
    FieldErrors of_part;  // separate, as it may stop at an error that is excused later
    if (before != nullptr && subresource != nullptr && subresource->validate != nullptr)
      subresource->validate(now, *before, of_part);
    errors.Append(of_part);
    return errors;
  };
  FieldErrors errors = validate(object, &old);
  if (!errors.empty()) {
    // Some rules apply only to updates, so the stored object is also checked as an update that
    // changes nothing. A part may reject even that for a valid object: a static pod's resize.
    const Json stored = is_built_in ? WithoutChangedAddresses(resource, object, old) : old;
    const FieldErrors known[2] = {validate(stored, nullptr),
                                  is_part ? FieldErrors() : validate(stored, &stored)};
    FieldErrors added = WithoutStoredErrors(errors, known);
    // Of the omitted errors, only the number is known. It must also be the same for a create, or a
    // corrected value would make up for the change of an immutable field.
    if (errors.omitted() == 0 ||
        (added.empty() && (errors.size() == known[0].size() || errors.size() == known[1].size()) &&
         validate(object, nullptr).size() == known[0].size()))
      errors = std::move(added);
  }
  // A custom resource is excused value by value instead, and only where it is unchanged.
  if (!is_built_in) resource.validate(object, &old, errors);
  return errors;
}

}  // namespace pintle::model
