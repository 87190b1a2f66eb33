// What the rows of a CRD have instead of a definition in the built-in schema. Immutable to their
// users; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "object/model/kinds/structural/schema.h"

namespace pintle::model {

struct Definition;
class RuleSet;

// One version. Most are never written to, so what only writes need is made on first use.
class CustomShape {
 public:
  explicit CustomShape(const Json& open_api_schema);

  const StructuralSchema& schema() const { return *schema_; }
  const std::string& open_api() const { return open_api_; }  // the schema as text
  const Definition* merge_definition() const;
  const RuleSet& rules() const;

 private:
  StructuralSchemaPtr schema_;
  std::string open_api_;
  mutable std::once_flag has_merge_definition_, has_rules_;
  mutable std::shared_ptr<const Definition> merge_definition_;
  mutable std::shared_ptr<const RuleSet> rules_;
};

// Tells a schema's OpenAPI forms from those of others, without building them again.
struct PublishedSchema {
  std::string source_hash;  // changes with any edit
  std::string v3_hash;      // only with those that OpenAPI v3 shows
};

// What all versions share.
struct CustomDefinition {
  std::map<std::string, std::shared_ptr<const CustomShape>, std::less<>>
      shapes;  // by apiVersion, served or not
  std::string storage_api_version;
  std::string key;       // of the CRD in the store
  int64_t revision = 0;  // at which the CRD was read
  std::string identity;  // changes with its uid, its spec and its accepted names
  bool is_terminating = false;
  // Objects that were created after this revision have known no other storage schema.
  int64_t unedited_since = INT64_MAX;
  std::map<const CustomShape*, PublishedSchema> published{};  // of each shape

  // Null: the CRD has no such version.
  const CustomShape* Find(std::string_view api_version) const;
  // Removes the fields that `api_version` does not have.
  void PruneFor(std::string_view api_version, Json& object) const;
  // Prunes and defaults a stored object by today's schema of its own version.
  void Refresh(Json& object) const;
};

}  // namespace pintle::model
