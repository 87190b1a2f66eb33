// IPAddress objects, ServiceCIDRs and the bitmaps: conversion, repair, and ranges that change.
#include <set>
#include <string>

#include "object/text.h"
#include "server/kube/allocator/ip_records.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kIpBitmap[] = "/registry/ranges/serviceips";
constexpr char kIpAddresses[] = "/apis/networking.k8s.io/v1/ipaddresses/";
constexpr char kCidrs[] = "/apis/networking.k8s.io/v1/servicecidrs";

class AddressTest : public FaceTest {
 protected:
  void Restart(const std::string& range, const std::string& ports = "30000-32767") {
    KubeOptions options;
    options.now = options.monotonic_now = [this] { return now_; };
    options.service_cluster_ip_range = range;
    options.service_range_is_explicit = true;
    options.service_node_port_range = ports;
    Start(std::move(options));
  }
  void SetUp() override { Restart("10.96.0.0/24"); }

  Json Create(int status, const std::string& name, const Json& spec = Json::object()) {
    return Must(status, "POST", kServices, Service(name, spec));
  }
  static Json OnNodePort(int port) {
    return {{"type", "NodePort"}, {"ports", Json::array({{{"port", 80}, {"nodePort", port}}})}};
  }
  void StoreService(const std::string& name, const Json& spec) {
    Json service = Service(name, spec);
    service["metadata"]["namespace"] = "default";
    PutValue("/registry/services/specs/default/" + name, service.dump());
  }
  void Wait(absl::Duration time) {
    for (; time > absl::ZeroDuration(); time -= absl::Seconds(5)) {
      now_ += absl::Seconds(5);
      executor_.Advance(absl::Seconds(5));
      executor_.Run();
    }
  }
};

TEST_F(AddressTest, EveryAddressOfEveryServiceCidrIsGivenOutOnce) {
  Must(201, "POST", kCidrs,
       {{"metadata", {{"name", "more"}}}, {"spec", {{"cidrs", {"10.96.0.0/23"}}}}});
  std::set<std::string> ips;
  for (int i = 0; i < 509; ++i)
    ips.insert(Create(201, StrCat("s", i))["spec"]["clusterIP"].get<std::string>());
  EXPECT_EQ(ips.size(), 509U);
  Create(500, "full");
  const Json freed = Must(200, "DELETE", std::string(kServices) + "/s7")["spec"]["clusterIP"];
  EXPECT_EQ(Create(201, "again")["spec"]["clusterIP"], freed);
}

TEST_F(AddressTest, ServicesWithoutRecordsAreFoundBeforeTheFirstAllocation) {
  for (int i = 0; i < 600; ++i)
    StoreService(StrCat("s", i), {{"clusterIP", StrCat("10.96.", i / 200, ".", 20 + i % 200)}});
  StoreService("port", OnNodePort(30080));
  Restart("10.96.0.0/16");
  Create(422, "new", {{"clusterIP", "10.96.2.219"}});
  Create(422, "new", OnNodePort(30080));
  EXPECT_EQ(
      Must(200, "GET", std::string(kIpAddresses) + "10.96.2.219")["spec"]["parentRef"]["name"],
      "s599");
}

TEST_F(AddressTest, TheBitmapOfAnOldReleaseCountsUntilEveryServiceHasItsRecord) {
  RangeAllocation bitmap = *RangeAllocation::Load(StoreView(member_.view(), nullptr), kIpBitmap);
  bitmap.range = "10.96.0.0/24";
  for (const uint64_t offset : {59, 60}) bitmap.Mark(offset, true);
  StoreTxn txn;
  bitmap.AddTo(txn);
  const std::string stored = txn.puts.at(0).value;
  PutValue(kIpBitmap, stored);
  StoreService("old", {{"clusterIP", "10.96.0.60"}});
  PutValue("/registry/services/specs/default/unreadable", "{");
  Restart("10.96.0.0/24");
  Create(422, "a", {{"clusterIP", "10.96.0.61"}});
  Create(201, "a", {{"clusterIP", "10.96.0.62"}});
  EXPECT_EQ(ValueAt(kIpBitmap), stored);

  PutValue("/registry/services/specs/default/unreadable", "");
  Restart("10.96.0.0/24");
  Create(422, "b", {{"clusterIP", "10.96.0.60"}});
  Create(201, "b", {{"clusterIP", "10.96.0.61"}});
  EXPECT_EQ(ValueAt(kIpBitmap), "");
}

TEST_F(AddressTest, WhatKubeApiServerHasJustTakenIsReleasedOnlyAfterAMinute) {
  face_->KeepUp(executor_);
  Create(
      201, "gone",
      {{"clusterIP", "10.96.0.50"}, {"type", "NodePort"}, {"ports", OnNodePort(30080)["ports"]}});
  PutValue("/registry/services/specs/default/gone", "");
  PutValue("/registry/ipaddresses/10.96.0.50", ValueAt("/registry/ipaddresses/10.96.0.50") + "\n");
  Wait(absl::Seconds(30));
  Create(422, "a", {{"clusterIP", "10.96.0.50"}});
  Create(422, "a", OnNodePort(30080));
  Wait(absl::Seconds(150));
  Must(404, "GET", std::string(kIpAddresses) + "10.96.0.50");
  Create(201, "a", OnNodePort(30080));
}

TEST_F(AddressTest, RangesCanBeWidenedButNotMoved) {
  Create(201, "a", OnNodePort(30080));
  Restart("10.96.0.0/16,fd00::/108", "80-32767");
  Create(422, "b", OnNodePort(30080));
  Create(201, "b", OnNodePort(443));
  Create(201, "c", {{"clusterIP", "10.96.7.7"}});
  EXPECT_EQ(Create(201, "d", {{"ipFamilyPolicy", "PreferDualStack"}})["spec"]["clusterIPs"].size(),
            2U);
  Restart("172.16.0.0/16");
  EXPECT_EQ(Must(200, "GET", std::string(kCidrs) + "/kubernetes")["spec"]["cidrs"],
            Json::array({"10.96.0.0/16", "fd00::/108"}));
  Create(422, "e", OnNodePort(444));
  Must(200, "DELETE", std::string(kServices) + "/b");
  Restart("10.96.0.0/16", "80-32767");
  Create(201, "e", OnNodePort(443));
}

}  // namespace
}  // namespace pintle::server::kube::testing
