#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/crypto/certificate_request.h"
#include "base/crypto/pem_certificates.h"
#include "object/durations.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/signers.h"
#include "object/text.h"
#include "object/times.h"

namespace pintle::model {
namespace {

constexpr const char* kDecisions[] = {"Approved", "Denied"};

const std::initializer_list<std::string_view> kUsages = {"any",
                                                         "cert sign",
                                                         "client auth",
                                                         "code signing",
                                                         "content commitment",
                                                         "crl sign",
                                                         "data encipherment",
                                                         "decipher only",
                                                         "digital signature",
                                                         "email protection",
                                                         "encipher only",
                                                         "ipsec end system",
                                                         "ipsec tunnel",
                                                         "ipsec user",
                                                         "key agreement",
                                                         "key encipherment",
                                                         "microsoft sgc",
                                                         "netscape sgc",
                                                         "ocsp signing",
                                                         "s/mime",
                                                         "server auth",
                                                         "signing",
                                                         "timestamping"};

void ValidateUsages(const Json& usages, FieldErrors& errors) {
  for (size_t i = 0; i < usages.size(); ++i) {
    const std::string usage = usages[i].get<std::string>();
    const std::string at = Indexed("spec.usages", i);
    if (std::find(kUsages.begin(), kUsages.end(), usage) == kUsages.end()) {
      AddNotSupported(errors, at, usage, kUsages);
    }
  }
}

void ValidateDecisions(const Json& conditions, FieldErrors& errors) {
  std::set<std::string> seen;
  for (size_t i = 0; i < conditions.size(); ++i) {
    const std::string at = Indexed("status.conditions", i);
    const std::string type = StringAt(conditions[i], {"type"});
    const std::string status = StringAt(conditions[i], {"status"});
    const bool only_true = type == "Approved" || type == "Denied" || type == "Failed";
    if (type.empty()) AddRequired(errors, at + ".type");
    if (status.empty()) {
      AddRequired(errors, at + ".status");
    } else if (only_true && status != "True") {
      AddNotSupported(errors, at + ".status", status, {"True"});
    } else if (status != "True" && status != "False" && status != "Unknown") {
      AddNotSupported(errors, at + ".status", status, {"False", "True", "Unknown"});
    }
    if ((type == "Approved" && seen.contains("Denied")) ||
        (type == "Denied" && seen.contains("Approved"))) {
      AddInvalid(errors, "status.conditions", type,
                 "Approved and Denied conditions are mutually exclusive");
    }
    if (!seen.insert(type).second) AddDuplicate(errors, at + ".type", type);
  }
}

std::vector<Json> ConditionsOf(const Json& request, std::string_view type) {
  std::vector<Json> found;
  for (const Json& condition : At(request, {"status", "conditions"})) {
    if (StringAt(condition, {"type"}) == type) found.push_back(condition);
  }
  return found;
}

void ValidateRequestSignature(const Json& spec, FieldErrors& errors) {
  const absl::Status verified = crypto::VerifyCertificateRequest(BytesAt(spec, {"request"}));
  if (!verified.ok())
    AddInvalid(errors, "spec.request", StringAt(spec, {"request"}),
               std::string(verified.message()));
}

void ValidateIssuedCertificate(const std::string& pem, FieldErrors& errors) {
  const auto reject = [&](const std::string& why) {
    AddInvalid(errors, "status.certificate", "<certificate data>", why);
  };
  const std::vector<crypto::PemBlock> blocks = crypto::ReadPemBlocks(pem);
  if (blocks.empty() && !pem.empty()) reject("must contain at least one CERTIFICATE PEM block");
  for (const crypto::PemBlock& block : blocks) {
    if (block.type != "CERTIFICATE")
      return reject("only CERTIFICATE PEM blocks are allowed, found " + Quoted(block.type));
    if (block.has_headers) return reject("no PEM block headers are permitted");
    if (!crypto::ReadCertificate(block.der)) return reject("x509: malformed certificate");
  }
}

void ValidateSigningRequest(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  if (old == nullptr) ValidateRequestSignature(spec, errors);
  ValidateUsages(At(spec, {"usages"}), errors);
  ValidateSignerName(StringAt(spec, {"signerName"}), "spec.signerName", errors);
  if (At(spec, {"signerName"}) == "kubernetes.io/legacy-unknown")
    AddInvalid(errors, "spec.signerName", spec["signerName"],
               "the legacy signerName is not allowed via this API version");
  ValidateDecisions(At(object, {"status", "conditions"}), errors);
  if (old == nullptr) return;
  for (const char* type : {"Approved", "Denied", "Failed"}) {
    if (ConditionsOf(object, type).size() >= ConditionsOf(*old, type).size()) continue;
    AddForbidden(errors, "status.conditions",
                 "updates may not remove a condition of type \"" + std::string(type) + "\"");
  }
}

void DateConditions(Json& request, const Json& old, absl::Time now) {
  const std::string time = Rfc3339Seconds(now);
  const auto status = request.find("status");
  if (status == request.end() || !status->is_object()) return;
  ForEach(*status, "conditions", [&](Json& condition) {
    SetDefault(condition, "lastUpdateTime", time);
    for (const Json& before : ConditionsOf(old, StringAt(condition, {"type"}))) {
      if (At(before, {"status"}) != At(condition, {"status"})) continue;
      SetDefault(condition, "lastTransitionTime", At(before, {"lastTransitionTime"}));
    }
    SetDefault(condition, "lastTransitionTime", time);
  });
}

// The signer writes the certificate and what failed; whether it may is decided at the other part.
Subresource SignerPart() {
  Subresource part = StatusSubresource();
  part.keep = [](Json& object, const Json& old, absl::Time now) {
    DateConditions(object, old, now);
    for (const char* type : kDecisions) {
      const std::vector<Json> before = ConditionsOf(old, type);
      if (ConditionsOf(object, type).size() != before.size()) continue;
      auto kept = before.begin();
      ForEach(MakeObject(object, "status"), "conditions", [&](Json& condition) {
        if (At(condition, {"type"}) == type) condition = *kept++;
      });
    }
  };
  part.validate = [](const Json& object, const Json& old, FieldErrors& errors) {
    for (const char* type : kDecisions) {
      if (ConditionsOf(object, type).size() > ConditionsOf(old, type).size())
        AddForbidden(errors, "status.conditions",
                     "updates may not add a condition of type " + Quoted(type));
    }
    const std::string before = StringAt(old, {"status", "certificate"});
    if (!before.empty() && before != StringAt(object, {"status", "certificate"})) {
      AddForbidden(errors, "status.certificate",
                   "updates may not modify existing certificate content");
    }
    ValidateIssuedCertificate(BytesAt(object, {"status", "certificate"}), errors);
  };
  return part;
}

Subresource ApprovalPart() {
  Subresource part = StatusSubresource();
  part.name = "approval";
  part.handler = SubresourceHandler::kApproval;
  part.keep = [](Json& object, const Json& old, absl::Time now) {
    const Json conditions = At(object, {"status", "conditions"});
    object["status"] = At(old, {"status"});
    Json& status = MakeObject(object, "status");
    status.erase("conditions");
    if (!conditions.is_null()) status["conditions"] = conditions;
    DateConditions(object, old, now);
  };
  return part;
}

std::string DecisionCell(const Json& request) {
  std::string text = !ConditionsOf(request, "Denied").empty()     ? "Denied"
                     : !ConditionsOf(request, "Approved").empty() ? "Approved"
                                                                  : "Pending";
  if (!ConditionsOf(request, "Failed").empty()) text += ",Failed";
  if (!StringAt(request, {"status", "certificate"}).empty()) text += ",Issued";
  return text;
}

std::vector<Json> SigningRequestCells(const Json& object) {
  const Json& spec = At(object, {"spec"});
  const Json& seconds = At(spec, {"expirationSeconds"});
  return {StringAt(object, {"metadata", "name"}),
          ObjectAge(object),
          OrNone(StringAt(spec, {"signerName"})),
          StringAt(spec, {"username"}),
          seconds.is_null() ? "<none>" : HumanDuration(absl::Seconds(seconds.get<int64_t>())),
          DecisionCell(object)};
}

}  // namespace

Resource CertificateSigningRequestRow() {
  Resource row = PlainRow("certificates.k8s.io", "io.k8s.api.certificates.v1",
                          "CertificateSigningRequest", "certificatesigningrequests");
  row.short_names = {"csr"};
  row.namespaced = false;
  row.name_rule = NameRule::kPathSegment;
  row.has_status = true;
  row.subresources = {ApprovalPart(), SignerPart()};
  row.unobeyed = "Pintle stores CertificateSigningRequests, but its controllers do not sign them";
  row.reconciler = Reconciler::kControllerManager;
  // Who asks is the server's to say (admission/plugins/certificate_requests.cc).
  row.prepare_for_create = [](Json& object, absl::Time) {
    Json& spec = MakeObject(object, "spec");
    for (const char* name : {"username", "uid", "groups", "extra"}) spec.erase(name);
    object["status"] = Json::object();
  };
  row.prepare_for_update = [](Json& object, const Json& old) {
    object["spec"] = At(old, {"spec"});
  };
  row.validate = ValidateSigningRequest;
  row.field_labels = {{"spec.signerName", [](const Json& object) {
                         return StringAt(object, {"spec", "signerName"});
                       }}};
  row.columns = {NameColumn(),
                 AgeColumn(),
                 TextColumn("SignerName", "Requested signer."),
                 TextColumn("Requestor", "User who created the request."),
                 TextColumn("RequestedDuration", "Requested validity of the certificate."),
                 TextColumn("Condition", "Approval and issuance status.")};
  row.row = SigningRequestCells;
  return row;
}

}  // namespace pintle::model
