// The parts that rows share: verbs, common subresources, common columns and cells.
#pragma once

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "object/model/kinds/resource.h"

namespace pintle::model {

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
std::vector<Json> NameAndAgeCells(const Json& object);
// Name and Created At: what kubectl knows of kinds that have no columns of their own.
void PrintCreationTime(Resource& row);
Column NameColumn();
Column AgeColumn();
Column TextColumn(std::string name, std::string description);
Column WideColumn(std::string name, std::string type, std::string description);

Json TimeSince(const Json& timestamp);
Json ObjectAge(const Json& object);
// The name, with " (default)" behind it when the annotation says so.
std::string NameWithDefault(const Json& object, const char* annotation);
// What a cell says that would be empty.
std::string OrNone(std::string text);
// "10.0.0.1,lb.example.com": where a load balancer's status says that traffic comes in.
std::string LoadBalancerAddresses(const Json& object);

}  // namespace pintle::model
