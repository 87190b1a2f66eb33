// NodeRestriction: a node may ask for certificates only for the pods that it runs, as they are.
// Source: kube-apiserver, plugin/pkg/admission/noderestriction.
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"
#include "server/kube/authorization/authorizer.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

// The object that spec.<prefix>Name and spec.<prefix>UID name. Errors are no verdict, as upstream:
// the kubelet tries again.
Result<Json> ReadNamedInRequest(const AdmissionRequest& request, const char* plural,
                                const std::string& prefix) {
  const Resource& row = *FindResource("", "v1", plural);
  const std::string name = StringAt(request.object, {"spec", prefix + "Name"});
  const std::string uid = StringAt(request.object, {"spec", prefix + "UID"});
  KUBE_ASSIGN_OR_RETURN(std::optional<Stored> found,
                        ReadObject(request.view, row, {request.context.info.name_space, name}));
  if (!found) return NotFound(row, name);
  if (Uid(found->object) == uid) return std::move(found->object);
  return InternalError(StrCat("PodCertificateRequest names ", row.singular, " UID ", Quoted(uid),
                              ", which differs from the running ", row.singular, " (",
                              Quoted(Uid(found->object)), ")"));
}

bool MountsSigner(const Json& pod, const std::string& signer) {
  for (const Json& volume : At(pod, {"spec", "volumes"})) {
    for (const Json& source : At(volume, {"projected", "sources"})) {
      if (At(source, {"podCertificate", "signerName"}) == signer) return true;
    }
  }
  return false;
}

bool MayRequestSigner(const PlanContext& context, const Json& spec) {
  const Attributes wanted{
      .user = context.info.user,
      .verb = "request-serviceaccounts-podcertificate-signer",
      .group = "certificates.k8s.io",
      .version = "v1",
      .resource = absl::StrReplaceAll(StringAt(spec, {"signerName"}), {{"/", ":"}}),
      .name_space = context.info.name_space,
      .name = StringAt(spec, {"serviceAccountName"})};
  return context.authorizer == nullptr || context.authorizer->Authorize(wanted).allowed;
}

}  // namespace

Result<Done> CheckNodePodCertificate(const AdmissionRequest& request, const std::string& node) {
  const auto reject = [&](const std::string& why) {
    return RefusedByAdmission(request, request.object, why);
  };
  if (!request.is_create()) return reject("unexpected operation UPDATE");
  const Json& spec = At(request.object, {"spec"});
  if (const std::string named = StringAt(spec, {"nodeName"}); named != node)
    return reject(StrCat("PodCertificateRequest.Spec.NodeName=", Quoted(named),
                         ", which is not the requesting node ", Quoted(node)));
  KUBE_RETURN_IF_ERROR(ReadNamedInRequest(request, "nodes", "node"));
  KUBE_ASSIGN_OR_RETURN(const Json pod, ReadNamedInRequest(request, "pods", "pod"));
  const std::string name = "pod " + Quoted(StrCat(request.context.info.name_space, "/", Name(pod)));
  if (StringAt(pod, {"spec", "nodeName"}) != node)
    return reject(StrCat(name, " is not running on node ", Quoted(node),
                         " named in the PodCertificateRequest"));
  if (IsMirror(pod)) return reject(name + " is a mirror pod");
  if (const std::string account = StringAt(spec, {"serviceAccountName"});
      account != StringAt(pod, {"spec", "serviceAccountName"}))
    return reject(StrCat("PodCertificateRequest for ", name, " contains serviceAccountName (",
                         Quoted(account), ") that differs from running pod"));
  KUBE_RETURN_IF_ERROR(ReadNamedInRequest(request, "serviceaccounts", "serviceAccount"));
  const std::string signer = StringAt(spec, {"signerName"});
  if (MountsSigner(pod, signer) || MayRequestSigner(request.context, spec)) return Done{};
  return reject(StrCat(name, " has no podCertificate volume for signer ", Quoted(signer)));
}

}  // namespace pintle::server::kube
