#include "server/kube/status_pages.h"

#include <string>
#include <utility>

#include "object/model/document/json_write.h"
#include "object/release.h"
#include "object/text.h"
#include "object/times.h"

namespace pintle::server::kube {
namespace {

Json Statusz(const FaceContext& face) {
  return {
      {"startTime", Rfc3339Seconds(face.started)},
      {"uptimeSeconds", absl::ToInt64Seconds(face.options.monotonic_now() - face.monotonic_start)},
      {"binaryVersion", StrCat("1.", kKubernetesMinor, ".0")},
      {"emulationVersion", StrCat("1.", kKubernetesMinor)},
      {"paths", {"/flagz", "/healthz", "/livez", "/metrics", "/readyz", "/statusz", "/version"}}};
}

std::string StatusText(std::string_view page, const Json& fields) {
  std::string text =
      StrCat("\nkube-apiserver ", page, "\nFor debugging only: the format may change.\n\n");
  for (const auto& [name, value] : fields.items())
    StrAppend(&text, name, ": ", value.is_string() ? value.get<std::string>() : Dump(value), "\n");
  return text;
}

}  // namespace

bool HandleStatusPage(const FaceContext& face, const net::HttpRequest& request,
                      const Reply& reply) {
  if (request.path != "/statusz" && request.path != "/flagz") return false;
  const bool is_flagz = request.path == "/flagz";
  const std::string kind = is_flagz ? "Flagz" : "Statusz";
  Json object = is_flagz ? Json{{"flags", face.options.flags}} : Statusz(face);
  const std::string_view accept = request.headers.Get("accept");
  if (Contains(accept, "as=" + kind) && Contains(accept, "g=config.k8s.io")) {
    object["kind"] = kind;
    object["apiVersion"] =
        Contains(accept, "v=v1alpha1") ? "config.k8s.io/v1alpha1" : "config.k8s.io/v1beta1";
    object["metadata"]["name"] = "kube-apiserver";
    reply.Send(200, object);
  } else if (accept.empty() || Contains(accept, "text/") || Contains(accept, "*/*")) {
    reply.SendBytes(200, "text/plain; charset=utf-8",
                    StatusText(Lower(kind), is_flagz ? object["flags"] : object));
  } else {
    reply.SendError(NotAcceptable(StrCat("only text/plain and application/json;as=", kind,
                                         ";v=v1beta1;g=config.k8s.io are supported")));
  }
  return true;
}

}  // namespace pintle::server::kube
