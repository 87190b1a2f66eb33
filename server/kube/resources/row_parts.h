// The parts that rows share: verbs, common subresources, common columns and cells, reading fields
// of an object.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

// Sorted, as discovery shows them.
std::vector<std::string> AllVerbs();
std::vector<std::string> AllVerbsButDeleteCollection();
Subresource StatusSubresource(std::vector<const char*> fixed_metadata = {});
// For a status subresource that changes nothing but the status.
std::vector<const char*> AllClientMetadata();
Subresource ScaleSubresource();
Subresource ProxySubresource(std::string options_kind);

// What most rows have: the kind "Job" of `package` "io.k8s.api.batch.v1", with all verbs, stored
// under its plural; Name and Age are its columns.
Resource PlainRow(std::string group, const std::string& package, std::string kind,
                  std::string plural);
// The object's status belongs to /status, and is `initial` at first.
void GiveStatus(Resource& row, Json initial = Json::object(),
                std::vector<const char*> fixed_metadata = {});

// Name and Age: what a kind prints that has nothing else to say.
std::vector<Column> NameAndAgeColumns();
std::vector<Json> NameAndAgeCells(const Json& object, absl::Time now);
// Name and Created At: what kubectl knows of kinds that have no columns of their own.
void PrintCreationTime(Resource& row);
Column NameColumn();
Column AgeColumn();
Column TextColumn(std::string name, std::string description);
Column WideColumn(std::string name, std::string type, std::string description);

// --- Reading
// -----------------------------------------------------------------------------------------------------
// The value at a chain of member names, or null. Never throws; whatever is not an object has no
// members.
const Json& At(const Json& object, std::initializer_list<std::string_view> path);
// The string there, or empty; the integer there, or `otherwise`.
std::string StringAt(const Json& object, std::initializer_list<std::string_view> path);
int64_t IntAt(const Json& object, std::initializer_list<std::string_view> path,
              int64_t otherwise = 0);
// Sets object[name] = value unless a value is there; true when it did.
bool SetDefault(Json& object, const char* name, Json value);
// object[name] as an object, made when absent.
Json& MakeObject(Json& object, const char* name);
// Calls `visit` for each object in the list object[name].
template <typename Visit>
void ForEach(Json& object, const char* name, Visit visit) {
  const auto it = object.find(name);
  if (it == object.end() || !it->is_array()) return;
  for (Json& item : *it) {
    if (item.is_object()) visit(item);
  }
}
// One string field of every element of a list.
std::set<std::string> ValuesOf(const Json& list, std::string_view field);
// Equal, where an absent value equals an empty one (null, "", 0, false, [], {}): Go's omitempty
// makes no difference between them.
bool SemanticEqual(const Json& left, const Json& right);

// A time of an object; nothing when it is not there, or not one.
std::optional<absl::Time> TimeOf(const Json& timestamp);
std::string TimeSince(const Json& timestamp, absl::Time now);
std::string ObjectAge(const Json& object, absl::Time now);
// The name, with " (default)" behind it when the annotation says so.
std::string NameWithDefault(const Json& object, const char* annotation);
// What a cell says that would be empty.
std::string OrNone(std::string text);
// "10.0.0.1,lb.example.com": where a load balancer's status says that traffic comes in.
std::string LoadBalancerAddresses(const Json& object);

}  // namespace pintle::server::kube
