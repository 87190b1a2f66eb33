// Who belongs to etcd's cluster: from its snapshot, and from changes, of which etcd refuses some
// only when it applies them.
#include "server/convert/takeover/etcd_members.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/byte_codec.h"
#include "base/crc32c.h"
#include "tests/unit/server/convert/takeover/etcd_log.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::takeover {
namespace {

using testing::ElementsAre;

enum Type : uint64_t { kAdd = 0, kRemove = 1, kUpdate = 2, kAddLearner = 3 };

std::string Change(Type type, uint64_t id, const std::string& json = "") {
  std::string change;
  EtcdLog::Number(change, 1, 1234);
  EtcdLog::Number(change, 2, type);
  EtcdLog::Number(change, 3, id);
  base::AppendBytesField(change, 4, json);
  return change;
}
std::string At(const std::string& url) { return R"({"id":1,"peerURLs":[")" + url + R"("]})"; }

// "<id>[L] <url>" of each.
std::vector<std::string> List(const EtcdMembers& members) {
  std::vector<std::string> list;
  for (const auto& member : members.list()) {
    list.push_back(std::to_string(member.id) + (member.is_learner ? "L " : " ") +
                   member.peer_urls.front());
  }
  return list;
}

std::string SnapFile(uint64_t term, uint64_t index, const std::string& store) {
  std::string conf;
  EtcdLog::Number(conf, 1, 0xa);
  EtcdLog::Number(conf, 1, 0xb);
  EtcdLog::Number(conf, 2, 0xc);
  EtcdLog::Number(conf, 5, 0);
  std::string metadata;
  base::AppendMessageField(metadata, 1, conf);
  EtcdLog::Number(metadata, 2, index);
  EtcdLog::Number(metadata, 3, term);
  std::string snapshot;
  base::AppendMessageField(snapshot, 1, store);
  base::AppendMessageField(snapshot, 2, metadata);
  std::string file;
  EtcdLog::Number(file, 1, base::Crc32c(snapshot));
  base::AppendMessageField(file, 2, snapshot);
  return file;
}

// As etcd's v2 store writes itself, with a member that has no vote any more.
constexpr char kStore[] = R"({"Root":{"Path":"/","Children":{"0":{"Path":"/0","Children":{
  "members":{"Path":"/0/members","Children":{
    "a":{"Children":{"attributes":{"Value":"{\"name\":\"m1\"}"},
                     "raftAttributes":{"Value":"{\"peerURLs\":[\"http://a\"]}"}}},
    "b":{"Children":{"raftAttributes":{"Value":"{\"peerURLs\":[\"http://b\"]}"}}},
    "c":{"Children":{"raftAttributes":{"Value":"{\"peerURLs\":[\"http://c\"],\"isLearner\":true}"}}},
    "d":{"Children":{"raftAttributes":{"Value":"{\"peerURLs\":[\"http://d\"]}"}}}}},
  "removed_members":{"Path":"/0/removed_members","Children":{"e":{"Value":""}}}}},
  "1":{"Path":"/1"}}},"CurrentIndex":9})";

TEST(EtcdMembers, BeginWithTheNewestSnapshotThatIsWhole) {
  storage::MemoryFileSystem files;
  ASSERT_TRUE(files.MakeFolder("/snap").ok());
  const auto write = [&](const std::string& name, const std::string& bytes) {
    const std::string_view piece = bytes;
    ASSERT_TRUE((*files.OpenForWrite("/snap/" + name))->WriteAt(0, std::span(&piece, 1)).ok());
  };
  write("0000000000000002-0000000000000020.snap", SnapFile(2, 0x20, kStore));
  write("0000000000000002-0000000000000030.snap", SnapFile(2, 0x30, kStore).substr(0, 90));
  write("0000000000000003-0000000000000040.snap", SnapFile(3, 0x40, kStore));  // never noted
  const std::vector<raft::EntryId> noted{
      {}, {raft::Term(2), raft::Index(0x20)}, {raft::Term(2), raft::Index(0x30)}};
  auto members = EtcdMembers::Load(files, "/snap", noted);
  ASSERT_TRUE(members.ok());
  EXPECT_EQ(members->as_of().index, raft::Index(0x20));
  EXPECT_THAT(List(*members), ElementsAre("10 http://a", "11 http://b", "12L http://c"));
  EXPECT_EQ(members->conf_state(),
            (raft::ConfState{.voters = {raft::MemberId(10), raft::MemberId(11)},
                             .learners = {raft::MemberId(12)}}));
  // Who was removed never comes back.
  ASSERT_TRUE(members->Apply(Change(kAdd, 0xe, At("http://e"))).ok());
  EXPECT_EQ(members->list().size(), 3U);
  EXPECT_TRUE(EtcdMembers::Load(files, "/snap", {{}})->list().empty());
}

TEST(EtcdMembers, FollowTheChangesThatEtcdApplies) {
  EtcdMembers members;
  const auto apply = [&](const std::string& change) {
    ASSERT_TRUE(members.Apply(change).ok()) << change;
  };
  apply(Change(kAdd, 1, At("http://a")));
  apply(Change(kAdd, 2, At("http://b")));
  apply(Change(kAdd, 3, At("http://b")));  // somebody's URL
  apply(Change(kAddLearner, 4, At("http://d")));
  apply(Change(kAddLearner, 5, At("http://e")));  // one learner at a time
  apply(Change(kUpdate, 2, At("http://a")));
  apply(Change(kRemove, 9));
  EXPECT_THAT(List(members), ElementsAre("1 http://a", "2 http://b", "4L http://d"));
  apply(Change(kAdd, 4, R"({"isPromote":true})"));
  apply(Change(kUpdate, 2, At("http://new")));
  apply(Change(kRemove, 1));
  apply(Change(kAdd, 1, At("http://a")));
  EXPECT_THAT(List(members), ElementsAre("2 http://new", "4 http://d"));
  EXPECT_FALSE(members.Apply("\x08").ok());
  EXPECT_FALSE(members.Apply(Change(kAdd, 7, "no JSON")).ok());
}

TEST(EtcdMembers, KeepLearnersThatEtcdAcceptedBeyondTheDefaultLimit) {
  EtcdMembers members;
  members.NoteRemoved("b");
  for (const uint64_t id : {0xa, 0xb, 0xc, 0xd}) {
    ASSERT_TRUE(members.Apply(Change(kAddLearner, id, At(std::to_string(id)))).ok());
  }
  ASSERT_TRUE(members.Apply(Change(kAdd, 0xc, R"({"isPromote":true})")).ok());
  ASSERT_TRUE(members.Apply(Change(kAddLearner, 0xe, At("14")), /*max_learners=*/3).ok());
  ASSERT_TRUE(members.Apply(Change(kAddLearner, 0xf, At("15")), /*max_learners=*/3).ok());
  EXPECT_THAT(List(members), ElementsAre("10L 10", "11L 11", "12 12", "14L 14"));
}

}  // namespace
}  // namespace pintle::server::takeover
