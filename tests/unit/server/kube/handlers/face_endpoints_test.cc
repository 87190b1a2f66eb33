// The addresses that a Service may lead to. The errors are those of kube-apiserver 1.34 with
// StrictIPCIDRValidation.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

class EndpointAddressTest : public FaceTest {
 protected:
  using Reasons = std::vector<std::string>;

  static constexpr char kSlicePath[] =
      "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
  static constexpr char kEndpointsPath[] = "/api/v1/namespaces/default/endpoints";
  static constexpr char kLoopback[] = "may not be in the loopback range (127.0.0.0/8, ::1/128)";
  static constexpr char kLinkLocal[] =
      "may not be in the link-local range (169.254.0.0/16, fe80::/10)";
  static constexpr char kMulticast[] =
      "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)";
  static constexpr char kMapped[] = "must not be an IPv4-mapped IPv6 address";
  static constexpr char kZeros[] = "must not have leading 0s";
  static constexpr char kNoIp[] = "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)";

  static Json SliceWith(const std::string& type, const std::string& address) {
    return {{"apiVersion", "discovery.k8s.io/v1"},
            {"kind", "EndpointSlice"},
            {"metadata", {{"name", "a"}}},
            {"addressType", type},
            {"endpoints", Json::array({{{"addresses", Json::array({address})}}})}};
  }
  static Json EndpointsWith(const std::string& ip) {
    return {{"apiVersion", "v1"},
            {"kind", "Endpoints"},
            {"metadata", {{"name", "a"}}},
            {"subsets", Json::array({{{"addresses", Json::array({{{"ip", ip}}})}}})}};
  }
  static Json ServiceWith(const std::string& ip) {
    return Service("a", {{"clusterIP", "None"}, {"externalIPs", Json::array({ip})}});
  }

  // The errors of a dry run, without their fields and values.
  Reasons Rejections(const std::string& path, const Json& object) {
    const auto exchange = Do("POST", path + "?dryRun=All", object);
    Json status = exchange->json();
    Reasons reasons;
    for (const Json& cause : status["details"]["causes"]) {
      const std::string message = cause["message"];
      const size_t value_end = message.find("\": ");
      reasons.push_back(value_end == std::string::npos ? message : message.substr(value_end + 3));
    }
    EXPECT_EQ(exchange->status(), reasons.empty() ? 201 : 422) << exchange->body();
    return reasons;
  }

  void PutUnchecked(const std::string& prefix, Json object) {
    object["metadata"].update({{"namespace", "default"}, {"uid", "u"}});
    PutValue(prefix + "/default/a", object.dump());
  }
  void TryChange(int status, const std::string& path, const char* patch) {
    SCOPED_TRACE(patch);
    Patch(status, path + "/a?dryRun=All", "merge", Json::parse(patch));
  }
};

TEST_F(EndpointAddressTest, RejectsTheSameClassesInEveryKind) {
  const std::pair<std::string, Reasons> kCases[] = {
      {"192.0.2.1", {}},
      {"224.0.1.1", {}},
      {"2001:db8::1", {}},
      {"::7f00:1", {}},
      {"ff05::1", {}},
      {"0.0.0.0", {"may not be unspecified (0.0.0.0)"}},
      {"::", {"may not be unspecified (::)"}},
      {"127.255.0.9", {kLoopback}},
      {"::1", {kLoopback}},
      {"169.254.0.1", {kLinkLocal}},
      {"febf::1", {kLinkLocal}},
      {"224.0.0.1", {kMulticast}},
      {"ff02::1", {kMulticast}},
      {"ff12::1", {kMulticast}},
      {"::ffff:192.0.2.1", {kMapped}},
      {"192.000.2.1", {kZeros}},
      {"2001:00db8::1", {kZeros}}};
  for (const auto& [ip, reasons] : kCases) {
    const char* type = ip.find(':') == std::string::npos ? "IPv4" : "IPv6";
    EXPECT_EQ(Rejections(kSlicePath, SliceWith(type, ip)), reasons) << ip;
    EXPECT_EQ(Rejections(kEndpointsPath, EndpointsWith(ip)), reasons) << ip;
    EXPECT_EQ(Rejections(kServices, ServiceWith(ip)), reasons) << ip;
  }
}

TEST_F(EndpointAddressTest, RejectsOtherSpellingsInTheWordsOfEachKind) {
  const struct {
    std::string type, ip;
    Reasons slice, endpoints, service;
  } kCases[] = {
      {"IPv6", "::ffff:7f00:1", {kMapped}, {kMapped, kLoopback}, {kMapped}},
      {"IPv4", "0127.0.0.1", {kZeros}, {kZeros, kLoopback}, {kZeros}},
      {"IPv4", "127.1", {kNoIp}, {kNoIp, "must be a valid IP address"}, {kNoIp}},
      {"IPv4",
       std::string("192.0.2.1\0", 10),
       {kNoIp},
       {kNoIp, "must be a valid IP address"},
       {kNoIp}},
      {"IPv4", "::1", {"must be an IPv4 address", kLoopback}, {kLoopback}, {kLoopback}},
      {"IPv6", "::0.0.0.1", {R"(must be in canonical form ("::1"))"}, {kLoopback}, {kLoopback}},
      {"IPv6", "2001:DB8::1", {R"(must be in canonical form ("2001:db8::1"))"}, {}, {}}};
  for (const auto& test : kCases) {
    EXPECT_EQ(Rejections(kSlicePath, SliceWith(test.type, test.ip)), test.slice) << test.ip;
    EXPECT_EQ(Rejections(kEndpointsPath, EndpointsWith(test.ip)), test.endpoints) << test.ip;
    EXPECT_EQ(Rejections(kServices, ServiceWith(test.ip)), test.service) << test.ip;
  }
}

TEST_F(EndpointAddressTest, RejectsADomainThatIsNotFullyQualified) {
  const std::pair<std::string, Reasons> kCases[] = {
      {"a.example.", {}},
      {"", {"Required value"}},
      {"localhost", {"should be a domain with at least two segments separated by dots"}},
      {std::string(64, 'a') + ".b", {"must be no more than 63 characters"}}};
  for (const auto& [name, reasons] : kCases)
    EXPECT_EQ(Rejections(kSlicePath, SliceWith("FQDN", name)), reasons) << name;
  EXPECT_EQ(Rejections(kSlicePath, SliceWith("FQDN", "::1")).size(), 1u);
}

TEST_F(EndpointAddressTest, ExcusesAStoredAddressOnlyWhileItsListIsUnchanged) {
  PutUnchecked("/registry/endpointslices", SliceWith("IPv4", "127.0.0.1"));
  TryChange(200, kSlicePath, R"({"metadata":{"labels":{"a":"b"}},"ports":[{"port":1}]})");
  TryChange(200, kSlicePath, R"({"endpoints":[{"addresses":["192.0.2.9"]}]})");
  TryChange(422, kSlicePath,
            R"({"endpoints":[{"addresses":["127.0.0.1"],"conditions":{"ready":true}}]})");
  PutUnchecked("/registry/services/endpoints", EndpointsWith("127.0.0.1"));
  TryChange(200, kEndpointsPath, R"({"metadata":{"labels":{"a":"b"}}})");
  TryChange(422, kEndpointsPath,
            R"({"subsets":[{"addresses":[{"ip":"127.0.0.1"}],"ports":[{"port":1}]}]})");
  PutUnchecked("/registry/services/specs", ServiceWith("127.0.0.1"));
  TryChange(422, kServices, R"({"spec":{"externalIPs":["127.0.0.1","192.0.2.9"]}})");
}

TEST_F(EndpointAddressTest, RemovesTheFinalizerOfAStoredSliceThatIsFullOfBadAddresses) {
  Json slice = SliceWith("IPv6", "fd00:0:0:0:0:0:0:1");
  slice["endpoints"] = std::vector<Json>(1000, slice["endpoints"][0]);
  slice["metadata"]["finalizers"] = Json::array({"a.example/b"});
  PutUnchecked("/registry/endpointslices", slice);
  TryChange(200, kSlicePath, R"({"metadata":{"finalizers":null}})");
}

TEST_F(EndpointAddressTest, LetsAnExternalIpKeepItsStoredSpelling) {
  PutUnchecked("/registry/services/specs", ServiceWith("192.000.2.1"));
  TryChange(200, kServices, R"({"spec":{"externalIPs":["192.0.2.9","192.000.2.1"]}})");
  TryChange(422, kServices, R"({"spec":{"externalIPs":["192.000.2.9"]}})");
}

}  // namespace
}  // namespace pintle::server::kube::testing
