#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "base/crypto/pem_certificates.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/signers.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// Empty: it is a CA certificate.
std::string ProblemOfAnchor(const crypto::PemBlock& block) {
  if (block.type != "CERTIFICATE") return "has bad block type: " + block.type;
  if (block.has_headers) return "has PEM block headers";
  const std::optional<crypto::CertificateFacts> certificate = crypto::ReadCertificate(block.der);
  if (!certificate) return "does not parse as X.509";
  return certificate->is_ca ? "" : "does not have the CA bit set";
}

void ValidateTrustAnchors(const std::string& pem, FieldErrors& errors) {
  if (pem.size() > size_t{1} << 20) return;  // the schema rejects it
  const auto reject = [&errors](const std::string& why) {
    AddInvalid(errors, "spec.trustBundle", "<value omitted>", why);
  };
  const std::vector<crypto::PemBlock> blocks = crypto::ReadPemBlocks(pem);
  if (blocks.empty()) return reject("at least one trust anchor must be provided");
  std::map<std::string_view, std::vector<std::string>> positions;
  for (size_t i = 0; i < blocks.size(); ++i) {
    const std::string problem = ProblemOfAnchor(blocks[i]);
    if (!problem.empty()) reject(StrCat("entry ", i, " ", problem));
    if (problem.empty()) positions[blocks[i].der].push_back(StrCat(i));
  }
  for (const auto& [der, indexes] : positions) {
    if (indexes.size() > 1)
      reject(StrCat("duplicate trust anchor (indices [", Join(indexes, " "), "])"));
  }
}

void ValidateTrustBundle(const Json& object, const Json* old, FieldErrors& errors) {
  const std::string name = StringAt(object, {"metadata", "name"});
  const std::string signer = StringAt(object, {"spec", "signerName"});
  if (!name.empty())
    AddComplaints(errors, "metadata.name", name, CheckTrustBundleName(name, signer));
  if (!signer.empty()) ValidateSignerName(signer, "spec.signerName", errors);
  if (old == nullptr || At(object, {"spec", "trustBundle"}) != At(*old, {"spec", "trustBundle"}))
    ValidateTrustAnchors(StringAt(object, {"spec", "trustBundle"}), errors);
}

}  // namespace

Resource ClusterTrustBundleRow() {
  Resource row = PlainRow("certificates.k8s.io", "io.k8s.api.certificates.v1", "ClusterTrustBundle",
                          "clustertrustbundles");
  row.namespaced = false;
  row.name_rule = NameRule::kPathSegment;
  row.unconditional_update = false;
  row.validate = ValidateTrustBundle;
  row.field_labels = {{"spec.signerName", [](const Json& object) {
                         return StringAt(object, {"spec", "signerName"});
                       }}};
  row.columns = {NameColumn(), TextColumn("SignerName", "The signer that the CAs belong to.")};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}),
            OrNone(StringAt(object, {"spec", "signerName"}))};
  };
  return row;
}

}  // namespace pintle::model
