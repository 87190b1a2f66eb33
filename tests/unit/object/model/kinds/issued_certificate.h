// For status.certificate of a CertificateSigningRequest: a certificate in PEM, in base64.
#pragma once

namespace pintle::model {

inline constexpr char kIssuedCertificate[] =
    "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSFNNSUdGQWhSNmE2OENVaU9HZGNwaDNwazI1QjRvK0lhYmlqQUZC"
    "Z01yWlhBd0RERUtNQWdHQTFVRUF3d0IKWVRBZUZ3MHlOekF4TURJeE56RTFNREphRncweU56QXhNRE14TnpFMU1ESmFN"
    "QXd4Q2pBSUJnTlZCQU1NQVdFdwpLakFGQmdNclpYQURJUURmUFhTQkhpQjJsRzNUSU56SmExNXRUYjBsTEJIMm10c2FQ"
    "UWRnUjkyT1VUQUZCZ01yClpYQURRUUI0eWYzc2hiNFdxdVVSdVdsWWkybnc2MGJCN2EzdEYya0tKOGs0YTF4amQyL2RU"
    "Ums5TE9Day93cm0KTFBTY1FSN3cxRmJTVnpmczkrNEs3eCtKY2lnTAotLS0tLUVORCBDRVJUSUZJQ0FURS0tLS0tCg==";

}  // namespace pintle::model
