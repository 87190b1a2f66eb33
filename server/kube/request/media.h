// Media: what the client sent and wants back: JSON, YAML or protobuf, both ways.
//
// Which way back is the client's choice: the first clause of its Accept that can be served, by
// quality, then a type before a wildcard, then in the order sent. Custom kinds have no protobuf
// form, tables neither, and YAML cannot be streamed: then the next clause has its turn. Pure
// functions; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "object/model/codec/decode.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/request/request.h"

namespace pintle::server::kube {

inline constexpr std::string_view kJsonType = "application/json";
inline constexpr std::string_view kYamlType = "application/yaml";
inline constexpr std::string_view kProtobufType = "application/vnd.kubernetes.protobuf";

enum class Encoding { kJson, kYaml, kProtobuf };
std::string_view ContentTypeOf(Encoding encoding);

enum class Transform { kNone, kTable, kPartial, kPartialList };
enum class IncludeObject { kMetadata, kObject, kNone };

struct ResponseForm {
  Transform transform = Transform::kNone;
  std::string meta_version = "v1";  // of meta.k8s.io: v1 or v1beta1
  IncludeObject include_object = IncludeObject::kMetadata;
  bool pretty = false;
  Encoding encoding = Encoding::kJson;
};

// Whether each object is parsed to render it, which costs many times as much as copying it.
inline bool NeedsDocuments(const ResponseForm& form) {
  return form.transform != Transform::kNone || form.encoding == Encoding::kYaml;
}

// 406 when no clause can be served.
Result<ResponseForm> NegotiateForm(const net::HttpRequest& request, const RequestInfo& info);

// For pages outside of resources, and for refusals that come before a form is settled.
Encoding EncodingOfPages(const net::HttpRequest& request);

// One clause of an Accept header: "application/json;as=Table;g=meta.k8s.io;v=v1".
struct MediaClause {
  std::string type;  // lower case
  std::vector<std::pair<std::string, std::string>> parameters;
  double quality = 1;

  std::string_view Parameter(std::string_view name) const;
};
std::vector<MediaClause> ParseAccept(std::string_view accept);  // best first

// A body as JSON, by its Content-Type (absent: JSON). 415, or 400 for what cannot be parsed.
// `expected`: what a body in protobuf is where it does not say so itself; may be null.
Result<Json> ParseBody(const net::HttpRequest& request, const Definition* expected,
                       StrictProblems* problems);
// YAML text (one document) to JSON, by the rules of kubectl's own reader. What aliases copy counts
// as if it were written out: 413 when that makes it larger than a body may be.
Result<Json> ParseYaml(std::string_view body, StrictProblems* problems);

}  // namespace pintle::server::kube
