#include "server/kube/registry/new_defaults.h"

#include <algorithm>
#include <utility>

#include "object/model/codec/decode.h"
#include "object/model/document/path.h"
#include "object/model/kinds/apps/stored_template.h"

namespace pintle::server::kube {
namespace {

bool HasMoreFields(const Json& value, const Json& old, bool is_root) {
  if (old.is_null()) return !value.is_null();
  if (!value.is_structured() || value.type() != old.type()) return false;
  if (value.is_array()) {
    for (size_t i = 0; i < std::min(value.size(), old.size()); ++i) {
      if (HasMoreFields(value[i], old[i], /*is_root=*/false)) return true;
    }
    return false;
  }
  if (!is_root && value == old) return false;
  const auto& members = value.get_ref<const Json::object_t&>();
  return std::any_of(members.begin(), members.end(), [&](const auto& member) {
    if (is_root && (member.first == "metadata" || member.first == "status")) return false;
    return HasMoreFields(member.second, At(old, {member.first}), /*is_root=*/false);
  });
}

}  // namespace

bool AddsField(const Json& object, const Json& old) {
  return HasMoreFields(object, old, /*is_root=*/true);
}

bool AddNewDefaults(WriteAttempt& attempt, Json& updated) {
  const RequestInfo& info = attempt.context.info;
  const Resource& resource = *info.resource;
  Json& stored = attempt.stored->object;
  // A custom resource is defaulted when it is read. Most updates add no field, and need no copy.
  if (resource.shape != nullptr || attempt.context.definition == nullptr ||
      info.scope() == UpdateScope::kStatus || !AddsField(updated, stored))
    return false;
  // Defaults assume the right types, which a value from the etcd port may lack.
  if (Json copy = stored; !DecodeObject(*attempt.context.definition, copy, nullptr).ok())
    return false;
  Json defaulted = stored;
  resource.set_defaults(defaulted);
  if (defaulted == stored) return false;
  if (resource.group == "apps") {
    KeepStoredTemplate(defaulted, stored);
    KeepStoredTemplate(updated, stored);
    if (defaulted == stored) return false;
  }
  stored = std::move(defaulted);
  return true;
}

}  // namespace pintle::server::kube
