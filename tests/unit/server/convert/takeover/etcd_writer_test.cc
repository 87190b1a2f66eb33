// The expected bytes are those of release 1.2.0, which etcd 3.4 and 3.5 start on.
#include "server/convert/takeover/etcd_writer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/strings/escaping.h"
#include "server/convert/takeover/etcd_entry.h"

namespace pintle::server::takeover {
namespace {

EtcdRaftState SampleState() {
  return {.cluster_id = UINT64_MAX,
          .member_id = 1,
          .hard_state = {.term = raft::Term(3), .commit_index = raft::Index(300)},
          .position = {raft::Term(2), raft::Index(300)},
          .members = {.members = {{.id = 1, .name = "a", .peer_urls = {"p"}},
                                  {.id = 2, .peer_urls = {"q"}, .is_learner = true}},
                      .removed = {7}},
          .entries = {{{raft::Term(3), raft::Index(301)}, ""},
                      {{raft::Term(3), raft::Index(302)}, "data"}}};
}

TEST(EtcdWriter, TheWalKeepsItsBytes) {
  EXPECT_EQ(absl::BytesToHexString(EncodeEtcdWal(SampleState())),
            "04000000000000840804100000000000170000000000008108011085a4e1b50b1a0d080110ffffff"
            "ffffffffffff01000e00000000000082080510d6a691e8061a040800100000001500000000000083"
            "08051098d7ba820f1a0b08ac0210021a04080110020000001100000000000087080210a2cf9cd70b"
            "1a070800100318ad02000000000000001700000000000081080210a199cda9091a0d0800100318ae"
            "02220464617461001000000000000000080310abcea36a1a070803100018ac02");
}

// The checksum at the front covers the v2 store in between.
TEST(EtcdWriter, TheSnapshotKeepsItsBytes) {
  const std::string hex = absl::BytesToHexString(EncodeEtcdSnap(SampleState()));
  EXPECT_THAT(hex, testing::StartsWith("08ed95b5c60b12f6050ae605"));
  EXPECT_THAT(hex, testing::EndsWith("120b0a040801100210ac021802"));
}

TEST(EtcdWriter, ARequestComesBackWithItsUser) {
  const replica::DecodedProposal put{.kind = replica::RequestKind::kPut,
                                     .caller = kv::auth::Caller::User("a\xff", 9),
                                     .body = "body"};
  const std::string request = EncodeEtcdRequest(7, put);
  EXPECT_EQ(absl::BytesToHexString(request), "2204626f6479a206080807120261ff1809");
  const raft::Entry entry = Translated({}, EtcdEntryType::kNormal, request).value();
  EXPECT_EQ(entry.bytes(), *replica::EncodeProposal(0, put.kind, put.body, put.caller));
}

}  // namespace
}  // namespace pintle::server::takeover
