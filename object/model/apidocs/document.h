// OpenApiDocuments: what /openapi/v2 and /openapi/v3 answer.
//
// Purpose: kubectl validates, explains and merges by these documents. They are made once of the
// kinds that are served and the schema. Owner: a Registry. Threads: any; each form is made at the
// first call that needs it. Costs: seconds with many large CRDs, so not on an I/O thread.
// Source: Swagger 2.0
// and OpenAPI 3.0; the protobuf form is gnostic's openapi.v2.Document.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

class OpenApiDocuments {
 public:
  struct Body {
    std::string bytes;
    std::string hash;  // upper-case hex; as an ETag it is put in double quotes
  };

  // What `resources` point to, and `schema`, must outlive this.
  OpenApiDocuments(std::vector<const Resource*> resources, const Schema& schema,
                   std::string version);

  // Swagger 2.0 as JSON: Content-Type application/json.
  const Body& V2Json();
  // The same as protobuf, for Accept application/com.github.proto-openapi.spec.v2…
  const Body& V2Protobuf();
  // {"paths":{"api/v1":{"serverRelativeURL":"/openapi/v3/api/v1?hash=…"},…}}
  const Body& V3Index();
  // `path` is "api/v1" or "apis/apps/v1"; null when there is no such group version.
  const Body* V3(std::string_view path);

  // Takes over the v3 documents of the group versions that have not changed since `older`.
  void Reuse(OpenApiDocuments& older);

 private:
  struct GroupVersion {
    std::string sources;  // changes with any of its CRDs
    std::shared_ptr<const Body> body;
  };

  Json MakeV2() const;
  Json MakeV3(const std::string& group_version_path) const;
  const Body& V3Of(const std::string& path, GroupVersion& group);  // mutex_ is held
  void ListGroupVersions();                                        // likewise

  const std::vector<const Resource*> resources_;
  const Schema& schema_;
  const std::string version_;  // of the API server, "v1.37.0"

  // Guards the bodies' first making; they are constant afterwards.
  std::mutex mutex_;
  Body v2_json_, v2_protobuf_, v3_index_;
  std::map<std::string, GroupVersion, std::less<>> v3_;
};

}  // namespace pintle::model
