// For status.certificate of a CertificateSigningRequest: a PEM block, in base64.
#pragma once

namespace pintle::server::kube {

inline constexpr char kIssuedCertificate[] =
    "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCkFBQUEKLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=";

}  // namespace pintle::server::kube
