#include <gtest/gtest.h>

#include <set>

#include "server/kube/allocator/node_ports.h"
#include "server/kube/allocator/range_allocation.h"
#include "server/kube/allocator/service_ranges.h"
#include "server/kube/meta/random.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

TEST(Bitmap, IsGosBigInteger) {
  Bitmap bits;
  EXPECT_FALSE(bits.Test(0));
  bits.Set(0);
  EXPECT_EQ(bits.big_endian(), std::string("\x01", 1));
  bits.Set(9);
  EXPECT_EQ(bits.big_endian(), std::string("\x02\x01", 2));
  EXPECT_TRUE(bits.Test(9));
  EXPECT_FALSE(bits.Test(8));
  EXPECT_FALSE(bits.Test(1'000'000));
  bits.Clear(9);
  EXPECT_EQ(bits.big_endian(), std::string("\x01", 1));
  bits.Clear(0);
  EXPECT_EQ(bits.big_endian(), "");
}

TEST(PickOffset, TakesEveryNumberOnceAndTheReservedOnesLast) {
  std::set<uint64_t> taken;
  while (const auto offset =
             PickOffset(20, 4, [&](uint64_t each) { return !taken.contains(each); })) {
    EXPECT_EQ(*offset < 4, taken.size() >= 16);
    taken.insert(*offset);
  }
  EXPECT_EQ(taken.size(), 20u);
}

TEST(ServiceRanges, AreParsedAsKubeApiServerDoes) {
  for (const auto& [text, first] : {std::pair("10.96.0.0/16", "10.96.0.1"),
                                    {"10.0.0.0/8", "10.0.0.1"},
                                    {"10.96.3.7/16", "10.96.0.1"},
                                    {"fd00::/108,10.96.0.0/12", "fd00::1"},
                                    {"fd00::/48", "fd00::1"}})
    EXPECT_EQ(AddressAt(ParseServiceRanges(text)->front(), 0).ToString(), first);
  for (const char* bad :
       {"", "10.96.0.0", "10.96.0.0/31", "10.96.0.0/x", "10.0.0.0/24,10.1.0.0/24"})
    EXPECT_FALSE(ParseServiceRanges(bad).ok()) << bad;
}

TEST(ServiceRanges, ExcludeTheNetworkAndTheBroadcastAddress) {
  const IpPrefix range = *IpPrefix::Parse("10.96.0.0/23");
  EXPECT_EQ(OffsetIn(range, *IpAddress::Parse("10.96.1.254")), 509u);
  EXPECT_EQ(AddressAt(range, 509).ToString(), "10.96.1.254");
  for (const char* outside : {"10.96.0.0", "10.96.1.255", "10.96.2.1", "fd00::1"})
    EXPECT_EQ(OffsetIn(range, *IpAddress::Parse(outside)), std::nullopt) << outside;
}

TEST(PortRange, HasBothSpellings) {
  EXPECT_EQ(PortRange::Parse("80+20")->ToString(), "80-100");
  for (const char* bad : {"", "5-4", "1-65536", "-1-4", "65535+1", "a-b"})
    EXPECT_EQ(PortRange::Parse(bad), std::nullopt) << bad;
}

TEST(StoredForm, KeysAreThoseOfKubernetes) {
  EXPECT_EQ(StorageKey(*FindResource("", "v1", "pods"), {"ns", "p"}), "/registry/pods/ns/p");
  EXPECT_EQ(StorageKey(*FindResource("", "v1", "nodes"), {"", "n"}), "/registry/minions/n");
  EXPECT_EQ(StorageKey(*FindResource("", "v1", "services"), {"ns", "s"}),
            "/registry/services/specs/ns/s");
  const kv::KeyRange range = CollectionRange(*FindResource("", "v1", "pods"), "ns");
  EXPECT_EQ(range.key, "/registry/pods/ns/");
  EXPECT_EQ(range.end, "/registry/pods/ns0");
}

TEST(Random, UidsAreVersionFour) {
  const std::string uid = RandomUid();
  ASSERT_EQ(uid.size(), 36u);
  EXPECT_EQ(uid[14], '4');
  EXPECT_NE(std::string("89ab").find(uid[19]), std::string::npos);
  EXPECT_NE(uid, RandomUid());
}

}  // namespace
}  // namespace pintle::server::kube
