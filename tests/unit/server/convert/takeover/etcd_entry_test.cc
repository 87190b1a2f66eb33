// Every kind of request in etcd's log becomes a command of ours, or is refused with what to do.
#include "server/convert/takeover/etcd_entry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/advice.h"
#include "base/byte_codec.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/leases/min_lease_ttl.h"
#include "tests/unit/server/convert/takeover/etcd_log.h"

namespace pintle::server::takeover {
namespace {

using replica::RequestKind;
using testing::HasSubstr;

constexpr raft::EntryId kId{raft::Term(3), raft::Index(17)};

// An InternalRaftRequest.
std::string Request(uint32_t field, std::string_view body, std::string_view user = "",
                    uint64_t auth_revision = 0) {
  std::string header;
  EtcdLog::Number(header, 1, 77);
  if (!user.empty()) {
    base::AppendBytesField(header, 2, user);
    EtcdLog::Number(header, 3, auth_revision);
  }
  std::string request;
  base::AppendMessageField(request, 100, header);
  base::AppendMessageField(request, field, body);
  return request;
}

std::string Field(uint32_t number, std::string_view bytes) {
  std::string out;
  base::AppendBytesField(out, number, bytes);
  return out;
}

std::string RefusalOf(EtcdEntryType type, std::string_view data) {
  const auto entry = Translated(kId, type, data);
  EXPECT_TRUE(absl::IsFailedPrecondition(entry.status())) << entry.status();
  EXPECT_THAT(base::AdviceOf(entry.status()), HasSubstr("start this member's etcd again"));
  return std::string(entry.status().message());
}

TEST(EtcdEntry, ACommandKeepsItsBytesAndWhoAsked) {
  const std::string put = Field(1, "key") + Field(5, "value");
  const auto entry = Translated(kId, EtcdEntryType::kNormal, Request(4, put, "alice", 9));
  ASSERT_TRUE(entry.ok()) << entry.status();
  EXPECT_EQ(entry->id, kId);
  EXPECT_EQ(entry->kind, raft::EntryKind::kNormal);
  replica::DecodedProposal proposal;
  ASSERT_TRUE(replica::DecodeProposal(entry->bytes(), proposal));
  EXPECT_EQ(proposal.kind, RequestKind::kPut);
  EXPECT_EQ(proposal.body, put);
  EXPECT_EQ(proposal.caller, kv::auth::Caller::User("alice", 9));
}

TEST(EtcdEntry, ALeaseGetsTheTtlThatEtcdGivesIt) {
  for (const auto& [asked, granted] : {std::pair{-1, 8}, {0, 8}, {3, 8}, {8, 8}, {9, 9}}) {
    etcdserverpb::LeaseGrantRequest request;
    request.set_id(5);
    request.set_ttl(asked);
    const auto entry =
        Translated(kId, EtcdEntryType::kNormal, Request(8, request.SerializeAsString()),
                   {.min_lease_ttl_seconds = 8});
    replica::DecodedProposal proposal;
    ASSERT_TRUE(replica::DecodeProposal(entry->bytes(), proposal));
    const auto grant =
        std::get<kv::LeaseGrantRequest>(*replica::DecodeCommand(proposal.kind, proposal.body));
    EXPECT_EQ(grant.id, kv::LeaseId(5));
    EXPECT_EQ(grant.ttl_seconds, granted) << asked;
  }
  EXPECT_EQ(replica::MinLeaseTtlSeconds(1000, 100), 2);
  EXPECT_EQ(replica::MinLeaseTtlSeconds(5000, 250), 8);
  EXPECT_EQ(replica::MinLeaseTtlSeconds(1400, 200), 2) << "etcd rounds down to whole ticks";
}

TEST(EtcdEntry, EveryCommandIsKnownToTheStore) {
  for (const uint32_t field : {4,    5,    6,    7,    8,    9,    10,   11,   1000, 1011,
                               1012, 1100, 1101, 1103, 1104, 1105, 1200, 1201, 1203, 1204}) {
    const auto entry = Translated(kId, EtcdEntryType::kNormal, Request(field, ""));
    ASSERT_TRUE(entry.ok()) << entry.status();
    replica::DecodedProposal proposal;
    ASSERT_TRUE(replica::DecodeProposal(entry->bytes(), proposal)) << field;
    EXPECT_TRUE(replica::DecodeCommand(proposal.kind, proposal.body).ok()) << field;
    EXPECT_FALSE(KeepsContent(EtcdEntryType::kNormal, Request(field, ""))) << field;
  }
}

TEST(EtcdEntry, WhatEtcdDoesNotAskAtApplyIsNotAskedHere) {
  for (const auto& [field, origin] : {std::pair{7, kv::auth::Caller::Origin::kCluster},
                                      {8, kv::auth::Caller::Origin::kCluster},
                                      {4, kv::auth::Caller::Origin::kNobody}}) {
    const auto entry =
        Translated(kId, EtcdEntryType::kNormal, Request(static_cast<uint32_t>(field), ""));
    replica::DecodedProposal proposal;
    ASSERT_TRUE(entry.ok() && replica::DecodeProposal(entry->bytes(), proposal));
    EXPECT_EQ(proposal.caller.origin, origin) << field;
  }
}

TEST(EtcdEntry, WhatChangesNothingThatIsKeptDoesNothing) {
  const std::string of_v2 = Field(2, "PUT") + Field(3, "/0/members/a1/attributes") + Field(4, "{}");
  for (const std::string& data : {of_v2, Request(3, ""), Request(1300, Field(1, "3.5.0")),
                                  Request(1301, ""), Request(1302, "")}) {
    const auto entry = Translated(kId, EtcdEntryType::kNormal, data);
    ASSERT_TRUE(entry.ok()) << entry.status();
    EXPECT_EQ(*entry, raft::Entry{.id = kId});
    EXPECT_TRUE(KeepsContent(EtcdEntryType::kNormal, data));
  }
  EXPECT_EQ(Translated(kId, EtcdEntryType::kNormal, "")->kind, raft::EntryKind::kNoOp);
}

TEST(EtcdEntry, SaysWhatToDoAboutTheRest) {
  EXPECT_THAT(RefusalOf(EtcdEntryType::kConfChange, "x"),
              testing::EndsWith("a membership change at entry 17 that is not yet in its database"));
  EXPECT_THAT(RefusalOf(EtcdEntryType::kNormal, Request(1400, "")),
              HasSubstr("a request of unknown kind 1400 at entry 17"));
  const std::string plain = Field(1, "alice") + Field(2, "secret");
  EXPECT_THAT(RefusalOf(EtcdEntryType::kNormal, Request(1100, plain)),
              HasSubstr("a password change"));
}

}  // namespace
}  // namespace pintle::server::takeover
