// Requests for certificates (PKCS #10), as clients send them.
#pragma once

#include <string>

#include "absl/strings/escaping.h"
#include "object/model/kinds/resource.h"

namespace pintle::model {

inline constexpr char kSigningRequests[] =
    "/apis/certificates.k8s.io/v1/certificatesigningrequests";

// O=system:masters, CN=jane
inline constexpr char kRequestOfMaster[] =
    "MIHjMIGKAgEAMCgxFzAVBgNVBAoMDnN5c3RlbTptYXN0ZXJzMQ0wCwYDVQQDDARqYW5lMFkwEwYHKoZIzj0CAQYI"
    "KoZIzj0DAQcDQgAEmJKsLYGcVP7/eRE+Gt6Z5zA5Hr8sVHg5Bw8Pjj3RgkuShr8sTHvPuxN9kJ+gWBUjJFLdZGHN"
    "ivbLLf3mqOYTe6AAMAoGCCqGSM49BAMCA0gAMEUCIBXintSB4JFRxIgTA8+w9N0ruTabFIZ7vThs9GJ+HC2/AiEA"
    "ot7avVGb0kK8ZhFeoxadVWE5WqmUQCjkmG52z9cGqxc=";
// O=devs + O=system:masters, CN=jane: one part of the name with two values
inline constexpr char kRequestOfHiddenMaster[] =
    "MIHvMIGXAgEAMDUxJDALBgNVBAoMBGRldnMwFQYDVQQKDA5zeXN0ZW06bWFzdGVyczENMAsGA1UEAwwEamFuZTBZ"
    "MBMGByqGSM49AgEGCCqGSM49AwEHA0IABJiSrC2BnFT+/3kRPhremecwOR6/LFR4OQcPD4490YJLkoa/LEx7z7sT"
    "fZCfoFgVIyRS3WRhzYr2yy395qjmE3ugADAKBggqhkjOPQQDAgNHADBEAiA7DbZagUoDqV1x77WTKk8rcj+CaL/f"
    "rrI8ZGscMqDOKwIgSr1xyQLFlQ4rdOsNYLeYrxQwemXvYUUzzieXRdi+1vc=";
// O=devs, CN=jane
inline constexpr char kRequestOfJane[] =
    "MIHaMIGAAgEAMB4xDTALBgNVBAoMBGRldnMxDTALBgNVBAMMBGphbmUwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC"
    "AASYkqwtgZxU/v95ET4a3pnnMDkevyxUeDkHDw+OPdGCS5KGvyxMe8+7E32Qn6BYFSMkUt1kYc2K9sst/eao5hN7"
    "oAAwCgYIKoZIzj0EAwIDSQAwRgIhAOigO9PV9K0m/xln14sFmikfRs97yu9cDDCWt4t1PI4rAiEAyvW0rZpda7dN"
    "eHxgkioESRNGBLdNBXikh9KVUdTdj9U=";
// O=system:nodes, CN=system:node:n1
inline constexpr char kRequestOfNode1[] =
    "MIHsMIGSAgEAMDAxFTATBgNVBAoMDHN5c3RlbTpub2RlczEXMBUGA1UEAwwOc3lzdGVtOm5vZGU6bjEwWTATBgcq"
    "hkjOPQIBBggqhkjOPQMBBwNCAASYkqwtgZxU/v95ET4a3pnnMDkevyxUeDkHDw+OPdGCS5KGvyxMe8+7E32Qn6BY"
    "FSMkUt1kYc2K9sst/eao5hN7oAAwCgYIKoZIzj0EAwIDSQAwRgIhAM5sIx/7wRGUm5r3B27A4GqqYKBDf2H6dgj4"
    "C3Q764TCAiEA8Lx7RIZdCXoc1YhjSbMJdUYdQhKlD+F2fAg/SJ+7H/E=";

inline std::string PemOfRequest(const std::string& der) {
  std::string pem = "-----BEGIN CERTIFICATE REQUEST-----\n";
  for (size_t at = 0; at < der.size(); at += 64) pem += der.substr(at, 64) + "\n";
  return pem + "-----END CERTIFICATE REQUEST-----\n";
}

// The object "r" that asks `signer` for it. `pem`: or several of them.
inline Json SigningRequest(const std::string& signer, const std::string& pem) {
  return {{"metadata", {{"name", "r"}}},
          {"spec",
           {{"signerName", signer},
            {"usages", {"client auth"}},
            {"request", absl::Base64Escape(pem)}}}};
}
inline Json CertificateRequestFor(const std::string& signer, const std::string& der) {
  return SigningRequest(signer, PemOfRequest(der));
}

}  // namespace pintle::model
