// OpenApiDocuments: the responses of /openapi/v2 and /openapi/v3.
//
// kubectl validates, explains and merges by these documents. Each is built when it is first asked
// for, from encoded parts: one for each resource, and a few for the built-in definitions. After a
// change, only the parts whose fingerprint is new are built. A v3 document's hash is made of those
// fingerprints, so the index needs no document.
//
// Threads: one at a time; a Body is immutable. Costs: the first v2 takes seconds with many large
// CRDs, so not on an I/O thread.
// Source: Swagger 2.0 and OpenAPI 3.0; the protobuf form is gnostic's openapi.v2.Document.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/shared_bytes.h"
#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

class OpenApiDocuments {
 public:
  struct Body {
    std::vector<base::SharedBytes> pieces;  // shared with earlier and later versions
    size_t size = 0;
    std::string hash;  // upper-case hex; as an ETag it is put in double quotes

    std::string Join() const;
  };
  using BodyPtr = std::shared_ptr<const Body>;

  // Stands for the built-in definitions and the code of this directory in every v3 hash. It is the
  // digest of a set of documents, and a test names the new value when they change.
  static const std::string_view kGeneratorDigest;

  // `schema` outlives this. `version`: of the API server, "v1.37.0".
  OpenApiDocuments(const Schema& schema, std::string version);

  // They must stay valid until the next call.
  void SetResources(const std::vector<const Resource*>& resources);

  // Swagger 2.0 as JSON: Content-Type application/json.
  BodyPtr V2Json();
  // The same as protobuf, for Accept application/com.github.proto-openapi.spec.v2…
  BodyPtr V2Protobuf();
  // {"paths":{"api/v1":{"serverRelativeURL":"/openapi/v3/api/v1?hash=…"},…}}
  BodyPtr V3Index();
  // `path` is "api/v1" or "apis/apps/v1"; null when there is no such group version.
  BodyPtr V3(std::string_view path);

  size_t parts_built() const { return parts_built_; }

 private:
  enum class Form { kV2Json, kV2Protobuf, kV3 };
  struct Part;
  using Parts = std::map<std::string, std::shared_ptr<const Part>>;  // by fingerprint
  class Builder;

  struct Document {
    std::string fingerprint;  // of all that it is made of today
    BodyPtr body;             // null: it is not built since that changed
    Parts parts;              // of the last one that was built

    void SetFingerprint(std::string today);
  };
  struct GroupVersion {
    std::vector<const Resource*> resources;
    Document document;
  };

  BodyPtr V2(Form form, Document& document);

  const Schema& schema_;
  const std::string version_;
  std::vector<const Resource*> resources_;
  Document v2_json_, v2_protobuf_;
  std::map<std::string, GroupVersion, std::less<>> v3_;  // by path
  size_t parts_built_ = 0;
};

}  // namespace pintle::model
