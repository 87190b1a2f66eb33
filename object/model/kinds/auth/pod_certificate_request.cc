#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/crypto/pem_certificates.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/signers.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"
#include "object/times.h"

namespace pintle::model {
namespace {

constexpr char kChainField[] = "status.certificateChain";

void ValidatePodCertificateRequest(const Json& object, const Json* old, FieldErrors& errors) {
  constexpr int64_t kMinSeconds = 3600;
  const Json& spec = At(object, {"spec"});
  if (old != nullptr) return ValidateImmutable(spec, At(*old, {"spec"}), "spec", errors);
  for (const std::string name : {"podUID", "serviceAccountUID", "nodeUID"}) {
    if (StringAt(spec, {name}).empty()) AddInvalid(errors, "spec." + name, "", "must not be empty");
  }
  const int64_t seconds = IntAt(spec, {"maxExpirationSeconds"});
  const int64_t most = MaxPodCertificateSeconds(StringAt(spec, {"signerName"}));
  if (seconds < kMinSeconds || seconds > most)
    AddInvalid(errors, "spec.maxExpirationSeconds", seconds,
               StrCat("must be in the range [", kMinSeconds, ", ", most, "]"));
  constexpr int kMaxStubBytes = 10240;
  const std::string stub = BytesAt(spec, {"stubPKCS10Request"});
  if (stub.size() > kMaxStubBytes)
    return AddTooLong(errors, "spec.stubPKCS10Request", kMaxStubBytes);
  if (const absl::Status key = crypto::ReadPodKey(stub).status(); !key.ok())
    AddInvalid(errors, "spec.stubPKCS10Request", "<value omitted>", std::string(key.message()));
}

// "Issued", "Denied", "Failed" or "Pending".
std::string PodCertificateState(const Json& request) {
  for (const char* type : {"Issued", "Denied", "Failed"}) {
    if (HasCondition(request, type)) return type;
  }
  return "Pending";
}

void ValidateSingleDecision(const Json& conditions, FieldErrors& errors) {
  for (size_t i = 0; i < conditions.size(); ++i) {
    const std::string at = Indexed("status.conditions.", i);  // sic
    ValidateOneOf(conditions[i], "type", at, {"Issued", "Denied", "Failed"}, errors);
    ValidateOneOf(conditions[i], "status", at, {"True"}, errors);
    if (i > 0)
      AddInvalid(errors, at + ".type", At(conditions[i], {"type"}),
                 R"(There may be at most one condition with type "Issued", "Denied", or "Failed")");
  }
}

void ValidateLeafNames(const crypto::CertificateFacts& leaf, FieldErrors& errors) {
  for (const std::string& name : leaf.dns_names) {
    if (Contains(StrCat(".", name, "."), ".."))
      AddInvalid(errors, kChainField, name,
                 "leaf certificate's DNSName should have no empty label");
  }
  for (const std::string& address : leaf.email_addresses) {
    const std::vector<std::string_view> parts = Split(address, '@');
    if (parts.size() < 2 || parts.front().empty() || parts.back().empty())
      AddInvalid(errors, kChainField, address,
                 "leaf certificate should not contain invalid EmailAddress");
  }
}

void ValidateLeafTimes(const Json& request, const crypto::CertificateFacts& leaf,
                       FieldErrors& errors) {
  constexpr absl::Duration kMargin = absl::Minutes(10);
  const Json& status = At(request, {"status"});
  for (const std::string name : {"notBefore", "notAfter", "beginRefreshAt"}) {
    if (!status.contains(name))
      AddRequired(errors, "status." + name,
                  "must be present and consistent with the issued certificate");
  }
  if (!errors.empty()) return;
  const auto reject = [&](const std::string& name, const std::string& why) {
    AddInvalid(errors, "status." + name, status[name], why);
  };
  if (TimeOf(At(status, {"notBefore"})) != leaf.not_before)
    return reject("notBefore", "must be set to the NotBefore time encoded in the leaf certificate");
  if (TimeOf(At(status, {"notAfter"})) != leaf.not_after)
    return reject("notAfter", "must be set to the NotAfter time encoded in the leaf certificate");
  const absl::Duration lifetime = leaf.not_after - leaf.not_before;
  const int64_t most = IntAt(request, {"spec", "maxExpirationSeconds"});
  if (lifetime < absl::Hours(1) || lifetime > absl::Seconds(most))
    return AddInvalid(
        errors, kChainField, absl::FormatDuration(lifetime),
        lifetime < absl::Hours(1)
            ? "leaf certificate lifetime must be >= 1 hour"
            : StrCat("leaf certificate lifetime must be <= spec.maxExpirationSeconds (", most,
                     ")"));
  const absl::Time refresh = TimeOf(At(status, {"beginRefreshAt"})).value_or(absl::InfinitePast());
  if (refresh < leaf.not_before + kMargin)
    reject("beginRefreshAt", "must be at least 10 minutes after status.notBefore");
  if (refresh > leaf.not_after - kMargin)
    reject("beginRefreshAt", "must be at least 10 minutes before status.notAfter");
}

void ValidateIssuedChain(const Json& request, FieldErrors& errors) {
  constexpr int kMaxChainBytes = 100 << 10;
  const std::string pem = StringAt(request, {"status", "certificateChain"});
  if (pem.size() > kMaxChainBytes) return AddTooLong(errors, kChainField, kMaxChainBytes);
  const auto reject = [&](const std::string& why) { AddInvalid(errors, kChainField, pem, why); };
  std::optional<crypto::CertificateFacts> leaf;
  for (const crypto::PemBlock& block : crypto::ReadPemBlocks(pem)) {
    if (block.type != "CERTIFICATE")
      return reject("issued certificate chain must consist entirely of CERTIFICATE PEM blocks");
    std::optional<crypto::CertificateFacts> certificate = crypto::ReadCertificate(block.der);
    if (!certificate)
      return reject(
          StrCat(leaf ? "intermediate" : "leaf", " certificate does not parse as valid X.509"));
    if (!leaf) leaf = std::move(certificate);
  }
  if (!leaf) return reject("issued certificate chain must contain at least one certificate");
  if (const absl::StatusOr<std::string> key =
          crypto::ReadPodKey(BytesAt(request, {"spec", "stubPKCS10Request"}));
      !key.ok() || *key != leaf->public_key)
    return reject("leaf certificate was not issued to the requested public key");
  ValidateLeafNames(*leaf, errors);
  ValidateLeafTimes(request, *leaf, errors);
}

// Who may decide, and when, is in registry/pod_certificates.h.
void ValidatePodCertificateStatus(const Json& object, const Json& old, FieldErrors& errors) {
  const Json& status = At(object, {"status"});
  ValidateSingleDecision(At(status, {"conditions"}), errors);
  if (!errors.empty() || status == At(old, {"status"})) return;
  const auto reject = [&](const char* why) {
    AddInvalid(errors, "status", "<value omitted>", why);
  };
  if (PodCertificateState(old) != "Pending")
    return reject("immutable after PodCertificateRequest is issued, denied, or failed");
  const std::string state = PodCertificateState(object);
  if (state == "Issued") return ValidateIssuedChain(object, errors);
  if (state == "Pending" && !status.empty())
    reject(R"(status is immutable unless transitioning to "Issued", "Denied", or "Failed")");
  if (state != "Pending" && status.size() > 1)
    reject(
        "non-condition status fields must be empty when denying or failing the "
        "PodCertificateRequest");
}

std::vector<Json> PodCertificateCells(const Json& object) {
  std::vector<Json> cells = {StringAt(object, {"metadata", "name"})};
  for (const char* name : {"podName", "serviceAccountName", "nodeName", "signerName"})
    cells.emplace_back(StringAt(object, {"spec", name}));
  cells.emplace_back(PodCertificateState(object));
  cells.emplace_back(FormatLabels(At(object, {"spec", "unverifiedUserAnnotations"})));
  return cells;
}

}  // namespace

Resource PodCertificateRequestRow() {
  Resource row = PlainRow("certificates.k8s.io", "io.k8s.api.certificates.v1",
                          "PodCertificateRequest", "podcertificaterequests");
  GiveStatus(row, Json::object(), AllClientMetadata());
  row.subresources.back().validate = ValidatePodCertificateStatus;
  row.unconditional_update = false;
  row.validate = ValidatePodCertificateRequest;
  for (const char* name : {"signerName", "podName", "nodeName"}) {
    row.field_labels.push_back({std::string("spec.") + name, [name](const Json& object) {
                                  return StringAt(object, {"spec", name});
                                }});
  }
  row.columns = {NameColumn(),
                 TextColumn("PodName", "The pod."),
                 TextColumn("ServiceAccountName", "The pod's ServiceAccount."),
                 TextColumn("NodeName", "The pod's node."),
                 TextColumn("SignerName", "Requested signer."),
                 TextColumn("State", "Pending, Issued, Denied or Failed."),
                 WideColumn("UnverifiedUserAnnotations", "string", "From the pod's volume.")};
  row.row = PodCertificateCells;
  return row;
}

}  // namespace pintle::model
