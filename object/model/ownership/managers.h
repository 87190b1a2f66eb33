// Managers: metadata.managedFields through the writes of an object.
//
// The list is worked on as it is stored: entries {manager, operation, apiVersion, time, fieldsType,
// fieldsV1, subresource}, of which Apply entries are one per manager and subresource, Update
// entries one per apiVersion too. Objects are given without metadata.managedFields.
// Pure functions; any thread. Limit: kMostUpdaters entries of updates.
// Source: apimachinery's managedfields and structuredmerge-diff's merge.Updater.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/ownership/field_set.h"
#include "object/model/ownership/fields.h"
#include "object/model/ownership/merge.h"

namespace pintle::model::ownership {

inline constexpr size_t kMostUpdaters = 10;  // older ones become one: "ancient-changes"

// Of an object in another version than the write's.
struct Form {
  bool exists = true;                      // else its managers are dropped
  const Definition* definition = nullptr;  // null: the same form as the write's
};

// Who writes, and what.
struct Write {
  std::string manager;
  std::string api_version;  // of the objects
  std::string subresource;  // empty: the object itself
  std::string time;         // RFC 3339
  const Definition* definition = nullptr;
  FieldSet out_of_reach = Json::object();  // branches that this write cannot change
  bool is_custom = false;                  // its schema may have changed
  // Entries of another version see the object in that version. Empty: all have the same form.
  std::function<Form(std::string_view api_version)> form_of;
  ConvertObject convert;
};

// What a create (`before` is an empty object), an update or a patch does to `managed`: the fields
// that it set are the writer's and nobody else's. An object that was there without owners stays so.
// `is_sent`: `managed` comes from the client.
void RecordUpdate(Json& managed, const Json& before, const Json& after, const Write& write,
                  bool is_sent = false);

struct Conflict {
  std::string manager;  // `"probe" using v1`
  std::string field;    // `.data.b`
};

// Lays `applied` over `object`. What this manager applied before and does not now goes, unless it
// is somebody else's too. Conflicts (fields of others with other values) leave both as they were;
// with `force` they become the writer's.
std::vector<Conflict> Apply(Json& object, Json& managed, const Json& applied, const Write& write,
                            bool force);

void SortEntries(Json& managed);

// True when the lists differ in nothing but times.
bool SameOwners(const Json& left, const Json& right);

// What a client sent as managedFields: [{}] and [] clear the list.
bool ClearsOwners(const Json& managed);
// False for what is no list, and for lists with entries that cannot be read: they count as empty.
bool CanBeRead(const Json& managed);
std::string WhyUnreadable(const Json& managed);  // empty: no entry is

}  // namespace pintle::model::ownership
