// Watch: transcripts of one stream.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "kv/kept_revisions.h"
#include "server/etcd/errors.h"
#include "server/etcd/http/local_call.h"
#include "tests/unit/server/etcd/harness.h"
#include "tests/unit/watch/damaged_records.h"

namespace pintle::server::etcd::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr char kWatch[] = "etcdserverpb.Watch/Watch";

std::string Created(int64_t id, int64_t revision) {
  return "header { revision: " + std::to_string(revision) + " }" +
         (id == 0 ? "" : " watch_id: " + std::to_string(id)) + " created: true";
}

std::string Refused(int64_t revision, const std::string& reason) {
  return "header { revision: " + std::to_string(revision) +
         " } watch_id: -1 created: true canceled: true cancel_reason: \"" + reason + "\"";
}

std::string PutEvent(const std::string& key, const std::string& value, int64_t revision,
                     int64_t created, int64_t version) {
  return "events { kv { key: \"" + key + "\" create_revision: " + std::to_string(created) +
         " mod_revision: " + std::to_string(revision) + " version: " + std::to_string(version) +
         " value: \"" + value + "\" } }";
}

TEST(WatchServiceTest, CreatedThenEventsThenCanceled) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" })");
  EXPECT_THAT(stream.Take(), ElementsAre(Created(0, 1)));
  harness.member.loop.Put("a", "0");
  harness.member.loop.Put("b", "0");
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 2 } " + PutEvent("a", "0", 2, 2, 1)));
  harness.member.loop.Delete("a");
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 4 } events { type: DELETE kv { key: "
                                         "\"a\" mod_revision: 4 } }"));
  stream.Send("cancel_request { watch_id: 0 }");
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 4 } canceled: true"));
  harness.member.loop.Put("a", "1");
  EXPECT_THAT(stream.Take(), IsEmpty());
  EXPECT_EQ(harness.member.hub().stats().watches, 0);
}

// Each response as "<term>@<revision>:<revision of its last event>".
std::vector<std::string> TakeHeaders(Harness& harness, StreamClient& stream) {
  harness.executor.Run();
  std::vector<std::string> headers;
  for (const std::string& bytes : stream.call().TakeSent()) {
    etcdserverpb::WatchResponse response;
    EXPECT_TRUE(response.ParseFromString(bytes));
    headers.push_back(absl::StrCat(
        response.header().raft_term(), "@", response.header().revision(), ":",
        response.events().empty() ? 0 : response.events().rbegin()->kv().mod_revision()));
  }
  return headers;
}

TEST(WatchServiceTest, HeadersOfACatchUpAreNeverAheadOfItsEvents) {
  Harness harness;
  for (int i = 0; i < 3; ++i) harness.member.loop.Put("a", std::string(150'000, 'v'));
  harness.member.loop.BeginTerm(8);
  harness.member.loop.Put("b", "0");
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" start_revision: 2 })");
  const std::vector<std::string> headers = TakeHeaders(harness, stream);
  EXPECT_THAT(headers, ElementsAre("8@5:0", "8@2:2", "8@3:3", ::testing::AnyOf("8@4:4", "8@5:4")));
}

TEST(WatchServiceTest, AWatchThatLagsShowsOldEventsUnderTheOldTerm) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" })");
  EXPECT_THAT(TakeHeaders(harness, stream), ElementsAre("7@1:0"));
  for (int i = 0; i < 2; ++i) harness.member.loop.Put("a", std::string(150'000, 'v'));
  harness.member.loop.BeginTerm(8);
  harness.member.loop.Put("a", "new");
  EXPECT_THAT(TakeHeaders(harness, stream), ElementsAre("7@2:2", "8@3:3", "8@4:4"));
}

TEST(WatchServiceTest, IdsAreTheClientsOrTheNextFree) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  for (const char* request :
       {R"(create_request { key: "a" })", R"(create_request { key: "a" watch_id: 2 })",
        R"(create_request { key: "a" })", R"(create_request { key: "a" })",
        R"(create_request { key: "a" watch_id: 2 })", "cancel_request { watch_id: 9 }", "",
        "cancel_request { watch_id: 2 }", R"(create_request { key: "a" watch_id: 2 })"}) {
    stream.Send(request);
  }
  EXPECT_THAT(stream.Take(),
              ElementsAre(Created(0, 1), Created(2, 1), Created(1, 1), Created(3, 1),
                          Refused(1, "mvcc: duplicate watch ID provided on the WatchStream"),
                          "header { revision: 1 } watch_id: 2 canceled: true", Created(2, 1)));
}

TEST(WatchServiceTest, EqualWatchesKeepTheirOwnPositionsWhileTheStoreIsRebuilt) {
  Harness harness;
  const auto empty = harness.member.loop.Save();
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" })");
  harness.member.loop.Put("a", "0");
  EXPECT_THAT(stream.Take(), SizeIs(2));
  harness.member.loop.GoBackTo(empty);
  EXPECT_THAT(stream.Take(), IsEmpty());
  stream.Send(R"(create_request { key: "a" })");
  stream.Send("progress_request {}");
  EXPECT_THAT(stream.Take(), ElementsAre(Created(1, 1)));
  harness.member.loop.Replay(1);
  EXPECT_THAT(stream.Take(),
              ElementsAre("header { revision: 2 } watch_id: 1 " + PutEvent("a", "0", 2, 2, 1),
                          "header { revision: 2 } watch_id: -1"));
}

// The past is read beside the stream's thread: its watch may be gone by then, and its id another's.
TEST(WatchServiceTest, WhatWasReadForACanceledWatchIsDropped) {
  Harness harness;
  harness.member.loop.Put("a", "0");
  StreamClient stream(harness, kWatch);
  const auto send = [&](const std::string& request) {
    stream.SendBytes(Encode(FindMethod(kWatch)->input_type(), request));
  };
  send(R"(create_request { key: "a" watch_id: 7 start_revision: 2 })");
  harness.executor.Post([&] {  // reading has begun, and nobody has heard of it yet
    send("cancel_request { watch_id: 7 }");
    send(R"(create_request { key: "a" watch_id: 7 start_revision: 2 })");
  });
  EXPECT_THAT(
      stream.Take(),
      ElementsAre(Created(7, 2), "header { revision: 2 } watch_id: 7 canceled: true", Created(7, 2),
                  "header { revision: 2 } watch_id: 7 " + PutEvent("a", "0", 2, 2, 1)));
}

TEST(WatchServiceTest, RefusedCreateLeavesTheStreamUsable) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "b" range_end: "a" })");
  stream.Send(R"(create_request { key: "b" range_end: "b" })");
  stream.Send(R"(create_request { key: "b" start_revision: -1 })");
  stream.Send(R"(create_request { key: "b" })");
  EXPECT_THAT(stream.Take(),
              ElementsAre(Refused(1, "mvcc: watcher range is empty"),
                          Refused(1, "mvcc: watcher range is empty"),
                          Refused(1, "etcdserver: mvcc: required revision has been compacted"),
                          Created(0, 1)));
}

TEST(WatchServiceTest, AClientsStreamsShareItsPartOfTheMemory) {
  Harness harness({.watch_memory_bytes = 100'000});
  const auto create_until_refused = [](StreamClient& stream, const std::string& prefix) {
    int created = 0;
    for (; created < 1000; ++created) {
      stream.Send("create_request { key: \"" + prefix + std::to_string(created) + "\" }");
      if (stream.Take().at(0) == Refused(1, std::string(kReasonNoWatchMemory))) break;
    }
    return created;
  };
  StreamClient first(harness, kWatch), second(harness, kWatch), third(harness, kWatch);
  const int share = create_until_refused(first, "a");
  EXPECT_NEAR(share, 90, 10);
  EXPECT_EQ(create_until_refused(second, std::string(1000, 'b')), 0);
  EXPECT_EQ(create_until_refused(second, "b"), 4);
  for (int id = 0; id < share; ++id)
    first.Send("cancel_request { watch_id: " + std::to_string(id) + " }");
  EXPECT_THAT(first.Take(), SizeIs(share));
  EXPECT_NEAR(create_until_refused(third, "c"), share - 7, 2);
}

TEST(WatchServiceTest, ManyStreamsWithOneWatchEachStayWithinTheMemory) {
  Harness harness({.watch_memory_bytes = size_t{4} << 20});
  std::deque<StreamClient> streams;
  const auto opens_another = [&] {
    StreamClient& stream = streams.emplace_back(harness, kWatch);
    stream.Send("create_request { key: \"a\" }");
    return stream.Take().at(0) != Refused(1, std::string(kReasonNoWatchMemory));
  };
  while (opens_another()) ASSERT_LT(streams.size(), 800U);
  EXPECT_GT(streams.size(), 700U);  // the client's share alone holds 640
  streams.front().Send("cancel_request { watch_id: 0 }");
  EXPECT_TRUE(opens_another());
}

TEST(WatchServiceTest, EmptyKeyIsTheFirst) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { range_end: "\000" })");
  stream.Take();
  harness.member.loop.Put("a", "0");
  EXPECT_THAT(stream.Take(), SizeIs(1));
}

TEST(WatchServiceTest, PastIsSentAfterCreated) {
  Harness harness;
  for (int i = 0; i < 3; ++i) harness.member.loop.Put("a", std::to_string(i));
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" start_revision: 3 prev_kv: true })");
  EXPECT_THAT(stream.Take(),
              ElementsAre(Created(0, 4),
                          "header { revision: 4 } events { kv { key: \"a\" create_revision: 2 "
                          "mod_revision: 3 version: 2 value: \"1\" } prev_kv { key: \"a\" "
                          "create_revision: 2 mod_revision: 2 version: 1 value: \"0\" } } events { "
                          "kv { key: \"a\" create_revision: 2 mod_revision: 4 version: 3 value: "
                          "\"2\" } prev_kv { key: \"a\" create_revision: 2 mod_revision: 3 "
                          "version: 2 value: \"1\" } }"));
}

TEST(WatchServiceTest, CompactedStart) {
  Harness harness;
  for (int i = 0; i < 4; ++i) harness.member.loop.Put("a", std::to_string(i));
  harness.member.loop.Compact(4);
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" start_revision: 2 watch_id: 7 })");
  // The header of the second has no revision at all.
  EXPECT_THAT(stream.Take(), ElementsAre(Created(7, 5),
                                         "header { } watch_id: 7 canceled: true "
                                         "compact_revision: 4"));
  stream.Send(R"(create_request { key: "a" start_revision: 5 watch_id: 7 })");
  EXPECT_THAT(stream.Take(), ElementsAre(Created(7, 5), "header { revision: 5 } watch_id: 7 " +
                                                            PutEvent("a", "3", 5, 2, 4)));
}

TEST(WatchServiceTest, Filters) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" filters: NOPUT })");
  stream.Send(R"(create_request { key: "a" filters: NODELETE })");
  stream.Take();
  harness.member.loop.Put("a", "0");
  EXPECT_THAT(stream.Take(),
              ElementsAre("header { revision: 2 } watch_id: 1 " + PutEvent("a", "0", 2, 2, 1)));
  harness.member.loop.Delete("a");
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 3 } events { type: DELETE kv { key: "
                                         "\"a\" mod_revision: 3 } }"));
}

TEST(WatchServiceTest, ManualProgress) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send("progress_request { }");
  EXPECT_THAT(stream.Take(), IsEmpty()) << "no watches: no answer";
  stream.Send(R"(create_request { key: "a" })");
  harness.member.loop.Put("other", "0");
  stream.Take();
  stream.Send("progress_request { }");
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 2 } watch_id: -1"));
  EXPECT_THAT(stream.Take(), IsEmpty());
}

TEST(WatchServiceTest, ProgressNeverOvertakesEvents) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" })");
  stream.Take();
  harness.member.loop.Put("a", "0");
  // Its wake-up has not run yet when the request comes.
  etcdserverpb::WatchRequest request;
  request.mutable_progress_request();
  stream.SendBytes(request.SerializeAsString());
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 2 } " + PutEvent("a", "0", 2, 2, 1),
                                         "header { revision: 2 } watch_id: -1"));
}

TEST(WatchServiceTest, ProgressWaitsForTheFuture) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" start_revision: 3 })");
  stream.Send("progress_request { }");
  EXPECT_THAT(stream.Take(), ElementsAre(Created(0, 1)));
  harness.member.loop.Put("x", "");
  stream.Send("progress_request { }");
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 2 } watch_id: -1"));
}

// A client would resume that watch before its start.
TEST(WatchServiceTest, ProgressIsNeverBelowTheStartOfAnyWatch) {
  for (const std::string start : {"0", "3"}) {
    Harness harness;
    StreamClient stream(harness, kWatch);
    stream.Send(R"(create_request { key: "a" })");
    harness.member.loop.PutBehindTheHub("x");
    stream.Send(R"(create_request { key: "b" start_revision: )" + start + " }");
    stream.Send("progress_request { }");
    EXPECT_THAT(stream.Take(), ElementsAre(Created(0, 1), Created(1, 2)));
    harness.member.loop.hub().Reset(2);
    EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 2 } watch_id: -1"));
  }
}

TEST(WatchServiceTest, PeriodicProgress) {
  // A longer interval is a chain of timers, of which one Advance fires only the first.
  Harness harness({.watch_progress_interval = absl::Seconds(5)});
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" progress_notify: true })");
  stream.Send(R"(create_request { key: "a" })");
  stream.Take();
  harness.executor.Advance(absl::Milliseconds(4999));
  EXPECT_THAT(stream.Take(), IsEmpty());
  harness.executor.Advance(absl::Milliseconds(600));
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 1 }"));
  harness.member.loop.Put("a", "0");
  EXPECT_THAT(stream.Take(), SizeIs(2));
  harness.executor.Advance(absl::Seconds(11));
  EXPECT_THAT(stream.Take(), IsEmpty()) << "an event was sent since the last tick";
  harness.executor.Advance(absl::Seconds(11));
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 2 }"));
}

TEST(WatchServiceTest, ProgressComesEveryTenSecondsWhileTheStoreCompactsEarly) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" progress_notify: true })");
  stream.Send(R"(create_request { key: "a" })");
  harness.member.loop.Put("a", "0");
  stream.Take();
  for (const bool is_early : {false, true, true, false}) {
    harness.member.is_compacting_early = is_early;
    harness.executor.Advance(absl::Seconds(is_early ? 10 : 60));
    EXPECT_THAT(stream.Take(), SizeIs(is_early ? 1 : 0));
  }
}

// The parameter: whether the watches accept fragments.
class LargeDeletionTest : public ::testing::TestWithParam<bool> {
 protected:
  static constexpr int kKeys = 300;

  void SetUp() override {
    for (int i = 0; i < kKeys; ++i)
      harness_.member.loop.Put("k" + std::to_string(1000 + i), std::string(10'000, 'v'));
    harness_.member.loop.MoveTo(backend_);
    for (int i = 0; i < 2; ++i)
      stream_.Send(R"(create_request { key: "k" range_end: "l" prev_kv: true fragment: )" +
                   std::to_string(GetParam()) + "}");
    stream_.Take();
    harness_.member.loop.Delete("k", "l");
  }

  // Joins fragments as clientv3 does. "0: 300 events, 300 previous", or "0: canceled".
  std::vector<std::string> Read() {
    for (harness_.executor.Run(); stream_.call().unsent_bytes() > 0; harness_.executor.Run()) {
      EXPECT_LT(stream_.call().unsent_bytes(), 200'000U);
      stream_.call().Drain();
    }
    std::vector<std::string> texts;
    for (const std::string& bytes : stream_.call().TakeSent()) {
      etcdserverpb::WatchResponse response;
      EXPECT_TRUE(response.ParseFromString(bytes));
      EXPECT_TRUE(GetParam() || !response.fragment());
      events_ += response.events_size();
      for (const auto& event : response.events()) previous_ += event.has_prev_kv() ? 1 : 0;
      if (response.fragment()) continue;
      const std::string counts = absl::StrCat(std::exchange(events_, 0), " events, ",
                                              std::exchange(previous_, 0), " previous");
      texts.push_back(
          absl::StrCat(response.watch_id(), ": ", response.canceled() ? "canceled" : counts));
    }
    return texts;
  }

  const std::shared_ptr<watch::testing::DamagedRecords> backend_ =
      std::make_shared<watch::testing::DamagedRecords>();
  Harness harness_;
  StreamClient stream_{harness_, kWatch};
  int events_ = 0, previous_ = 0;
};
INSTANTIATE_TEST_SUITE_P(Watch, LargeDeletionTest, ::testing::Bool());

TEST_P(LargeDeletionTest, LeavesAsFastAsTheClientReads) {
  stream_.Send("progress_request {}");
  EXPECT_TRUE(stream_.call().paused());
  harness_.member.loop.Put("k", "");
  EXPECT_THAT(Read(), ElementsAre("0: 300 events, 300 previous", "1: 300 events, 300 previous",
                                  "0: 1 events, 0 previous", "1: 1 events, 0 previous",
                                  "-1: 0 events, 0 previous"));
  EXPECT_FALSE(stream_.call().paused());
}

TEST_P(LargeDeletionTest, WaitsForTheRepairOfPreviousValues) {
  backend_->unreadable = {{2, 0}, {kKeys, 0}};  // before and after it is known to be large
  while (!backend_->unreadable.empty()) {
    EXPECT_THAT(Read(), IsEmpty());
    backend_->unreadable.erase(backend_->unreadable.begin());
    harness_.executor.Advance(absl::Seconds(1));
  }
  EXPECT_THAT(Read(), ElementsAre("0: 300 events, 300 previous", "1: 300 events, 300 previous"));
}

TEST_P(LargeDeletionTest, IsCanceledWhenNoRepairComes) {
  backend_->unreadable = {{kKeys, 0}};
  EXPECT_THAT(Read(), IsEmpty());
  for (int i = 0; i < 20; ++i) harness_.executor.Advance(absl::Seconds(1));
  EXPECT_THAT(Read(), ElementsAre("0: canceled", "1: canceled"));
  EXPECT_FALSE(stream_.call().ended() || stream_.call().paused());
}

TEST_P(LargeDeletionTest, OutlastsACompaction) {
  harness_.executor.Run();
  harness_.member.loop.Compact(harness_.member.loop.revision());
  for (const int64_t now : {100, 159}) kv::KeptRevisions::Expire(*harness_.member.view(), now);
  EXPECT_THAT(Read(), ElementsAre("0: 300 events, 300 previous", "1: 300 events, 300 previous"));
}

TEST_P(LargeDeletionTest, NeverSendsAWrongLengthLongAfterACompaction) {
  harness_.executor.Run();
  harness_.member.loop.Compact(harness_.member.loop.revision());
  for (const int64_t now : {100, 160}) kv::KeptRevisions::Expire(*harness_.member.view(), now);
  EXPECT_THAT(Read(), SizeIs(GetParam() ? 2 : 0));
  EXPECT_EQ(absl::IsUnavailable(stream_.call().status()), !GetParam());
}

// Reads all that comes, and joins the events.
std::string DrainEvents(Harness& harness, FakeCall& call, size_t max_unsent_bytes) {
  for (harness.executor.Run(); call.unsent_bytes() > 0; harness.executor.Run()) {
    EXPECT_LT(call.unsent_bytes(), max_unsent_bytes);
    call.Drain();
  }
  std::string events;
  for (const std::string& bytes : call.TakeSent()) {
    etcdserverpb::WatchResponse response;
    EXPECT_TRUE(response.ParseFromString(bytes));
    for (const auto& event : response.events()) events += event.SerializeAsString();
  }
  return events;
}

TEST(WatchServiceTest, SendsTheSameEventsInSmallPiecesWithoutRoom) {
  for (const char* more : {"", "fragment: true", "start_revision: 2"}) {
    Harness harness;
    harness.member.loop.Put("k", std::string(500'000, 'v'));
    StreamClient roomy(harness, kWatch);
    StreamClient crowded(harness, kWatch);
    crowded.call().room.bytes = net::Room::kSmallAnswerBytes + 1;
    for (StreamClient* stream : {&roomy, &crowded})
      stream->Send(
          absl::StrCat(R"(create_request { key: "k" range_end: "l" prev_kv: true )", more, "}"));
    for (const size_t size : {95'000, 10, 300'000, 70'000}) {
      std::string value;
      while (value.size() < size) absl::StrAppend(&value, value.size());
      harness.member.loop.Put(absl::StrCat("k", size), value);
    }
    harness.member.loop.Delete("k", "l");
    const std::string expected = DrainEvents(harness, roomy.call(), SIZE_MAX);
    EXPECT_GT(expected.size(), 1'400'000U);
    EXPECT_TRUE(DrainEvents(harness, crowded.call(), 140'000) == expected) << more;
  }
}

TEST(WatchServiceTest, FragmentsOnlyWhenAsked) {
  Harness harness({.max_request_bytes = 1000});
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" range_end: "b" fragment: true })");
  stream.Send(R"(create_request { key: "a" range_end: "b" })");
  stream.Take();
  kv::TxnRequest txn;
  for (const char* key : {"a1", "a2", "a3"}) {
    txn.success.emplace_back(std::in_place_type<kv::PutRequest>,
                             kv::PutRequest{.key = key, .value = std::string(300'000, 'x')});
  }
  harness.member.loop.Apply({txn});
  harness.executor.Run();
  std::vector<etcdserverpb::WatchResponse> responses;
  for (const std::string& bytes : stream.call().TakeSent()) {
    ASSERT_TRUE(responses.emplace_back().ParseFromString(bytes));
  }
  ASSERT_THAT(responses, SizeIs(4));
  size_t whole = 0;
  size_t events = 0;
  std::vector<bool> marks;
  for (const auto& response : responses) {
    EXPECT_EQ(response.header().revision(), 2);
    if (response.watch_id() == 1) {
      EXPECT_FALSE(response.fragment());
      whole += static_cast<size_t>(response.events_size());
      continue;
    }
    EXPECT_EQ(response.events_size(), 1);
    ++events;
    marks.push_back(response.fragment());
  }
  EXPECT_EQ(whole, 3u);
  EXPECT_EQ(events, 3u);
  EXPECT_THAT(marks, ElementsAre(true, true, false));
}

TEST(WatchServiceTest, NothingIsPulledWhileTheClientDoesNotRead) {
  Harness harness({.watch_stream_bytes = 100'000});
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" })");
  stream.Take();
  const std::string value(60'000, 'x');
  for (int i = 0; i < 20; ++i) {
    harness.member.loop.Put("a", value);
    harness.executor.Run();
  }
  EXPECT_THAT(stream.Take(), SizeIs(2)) << "the second went over the bound";
  stream.Send(R"(create_request { key: "z" })");
  EXPECT_THAT(stream.Take(), ElementsAre(Created(1, 21))) << "control messages still pass";
  size_t events = 2;
  int rounds = 0;
  for (; events < 20 && rounds < 100; ++rounds) {
    stream.call().Drain();
    harness.executor.Run();
    for (const std::string& bytes : stream.call().TakeSent()) {
      etcdserverpb::WatchResponse response;
      ASSERT_TRUE(response.ParseFromString(bytes));
      events += static_cast<size_t>(response.events_size());
    }
  }
  EXPECT_EQ(events, 20u);
  EXPECT_GT(rounds, 3) << "and all of it at once would not be back-pressure";
}

TEST(WatchServiceTest, ManyWatchesTakeTurns) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  for (int i = 0; i < 300; ++i) stream.Send(R"(create_request { key: "a" })");
  stream.Take();
  harness.member.loop.Put("a", "0");
  harness.member.loop.Put("a", "1");
  EXPECT_THAT(stream.Take(), SizeIs(300));
}

// They share what the hub gives one of them, from the moment on where both have all there is.
TEST(WatchServiceTest, WatchesOfTheSameRangeEachGetEverythingOnce) {
  Harness harness;
  harness.member.loop.Put("a", "0");
  harness.member.loop.Put("a", "1");
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" watch_id: 1 })");
  stream.Send(R"(create_request { key: "a" watch_id: 2 start_revision: 2 })");
  stream.Send(R"(create_request { key: "a" watch_id: 3 start_revision: 5 })");
  stream.Send(R"(create_request { key: "a" watch_id: 4 filters: NOPUT })");
  stream.Take();
  EXPECT_EQ(harness.member.hub().stats().watches, 4);
  const auto events = [&] {
    std::map<int64_t, std::vector<int64_t>> revisions;
    harness.executor.Run();
    for (const std::string& bytes : stream.call().TakeSent()) {
      etcdserverpb::WatchResponse response;
      EXPECT_TRUE(response.ParseFromString(bytes));
      for (const auto& event : response.events()) {
        revisions[response.watch_id()].push_back(event.kv().mod_revision());
      }
    }
    return revisions;
  };
  using Revisions = std::map<int64_t, std::vector<int64_t>>;
  harness.member.loop.Put("a", "2");
  EXPECT_EQ(events(), (Revisions{{1, {4}}, {2, {4}}}));
  harness.member.loop.Put("a", "3");
  EXPECT_EQ(events(), (Revisions{{1, {5}}, {2, {5}}, {3, {5}}}));
  stream.Send("cancel_request { watch_id: 1 }");
  stream.Take();
  EXPECT_EQ(harness.member.hub().stats().watches, 3);
  harness.member.loop.Put("a", "4");
  EXPECT_EQ(events(), (Revisions{{2, {6}}, {3, {6}}}));
  stream.call().Cancel();
  EXPECT_EQ(harness.member.hub().stats().watches, 0);
}

TEST(WatchServiceTest, AChangeForManyWatchesWaitsForTheClient) {
  Harness harness({.watch_stream_bytes = 100'000});
  StreamClient stream(harness, kWatch);
  for (int i = 0; i < 50; ++i) stream.Send(R"(create_request { key: "a" })");
  stream.Take();
  harness.member.loop.Put("a", std::string(30'000, 'x'));
  harness.executor.Run();
  size_t sent = stream.call().TakeSent().size();
  EXPECT_LT(sent, 10u);
  for (int round = 0; round < 50 && sent < 50; ++round) {
    stream.call().Drain();
    harness.executor.Run();
    sent += stream.call().TakeSent().size();
  }
  EXPECT_EQ(sent, 50u);
}

using RevisionsById = std::map<int64_t, std::vector<int64_t>>;

// Reads until the stream sends nothing more.
void ReadEvents(Harness& harness, StreamClient& stream, RevisionsById& received) {
  for (bool more = true; more;) {
    stream.call().Drain();
    harness.executor.Run();
    const std::vector<std::string> sent = stream.call().TakeSent();
    more = !sent.empty();
    for (const std::string& bytes : sent) {
      etcdserverpb::WatchResponse response;
      ASSERT_TRUE(response.ParseFromString(bytes));
      for (const auto& event : response.events())
        received[response.watch_id()].push_back(event.kv().mod_revision());
    }
  }
}

TEST(WatchServiceTest, EqualWatchesGetAChangeThatCameWhileTheLastWasHalfSent) {
  Harness harness({.watch_stream_bytes = 100'000});
  StreamClient stream(harness, kWatch);
  for (int i = 0; i < 3; ++i) stream.Send(R"(create_request { key: "a" })");
  harness.member.loop.Put("a", std::string(60'000, 'x'));
  harness.executor.Run();
  harness.member.loop.Put("a", "during");
  harness.executor.Run();
  RevisionsById received;
  ReadEvents(harness, stream, received);
  harness.member.loop.Put("a", "after");
  ReadEvents(harness, stream, received);
  EXPECT_EQ(received, (RevisionsById{{0, {2, 3, 4}}, {1, {2, 3, 4}}, {2, {2, 3, 4}}}));
}

TEST(WatchServiceTest, NoOrderOfWritesWakeUpsAndReadsStopsAWatch) {
  for (uint32_t seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    Harness harness({.watch_stream_bytes = 70'000});
    StreamClient stream(harness, kWatch);
    std::vector<int64_t> starts;
    for (int step = 0; step < 60; ++step) {
      const uint32_t action = random() % 8;
      if (action < 3) harness.member.loop.Put("a", std::string(action == 0 ? 40'000 : 1, 'x'));
      if (action == 3) stream.call().Drain();
      if (action == 4 || action == 5) harness.executor.Run();
      if (action < 6) continue;
      const int64_t back = static_cast<int64_t>(random() % 3);
      starts.push_back(std::max<int64_t>(2, harness.member.loop.revision() + 1 - back));
      stream.SendBytes(Encode(
          FindMethod(kWatch)->input_type(),
          absl::StrCat(R"(create_request { key: "a" start_revision: )", starts.back(), " }")));
    }
    harness.member.loop.Put("a", "last");
    RevisionsById received, expected;
    ReadEvents(harness, stream, received);
    for (size_t id = 0; id < starts.size(); ++id) {
      for (int64_t revision = starts[id]; revision <= harness.member.loop.revision(); ++revision)
        expected[static_cast<int64_t>(id)].push_back(revision);
    }
    ASSERT_EQ(received, expected) << "seed " << seed;
  }
}

TEST(WatchServiceTest, ProgressFollowsTheCancellationOfTheWatchThatHeldItBack) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" })");
  stream.Send(R"(create_request { key: "b" start_revision: 9 })");
  stream.Send("progress_request { }");
  EXPECT_THAT(stream.Take(), SizeIs(2));
  stream.Send("cancel_request { watch_id: 1 }");
  EXPECT_THAT(stream.Take(), ElementsAre("header { revision: 1 } watch_id: 1 canceled: true",
                                         "header { revision: 1 } watch_id: -1"));
}

// The progress timer of a watch on the JSON gateway asks in between, and sends no events.
TEST(WatchServiceTest, LocalCallReportsItsDrainWhoeverAskedMeanwhile) {
  constexpr size_t kLimit = 2 * net::Room::kDrainBytes;
  FakeExecutor executor;
  std::shared_ptr<LocalCall> call;
  LocalCallOptions options;
  options.on_message = [&call](const std::string&) { call->WantsMore(kLimit); };
  call = std::make_shared<LocalCall>(executor, std::move(options));
  int drains = 0;
  call->OnDrain([&drains] { ++drains; });
  while (call->WantsMore(kLimit)) call->Send(std::string(10'000, 'x'));
  executor.Run();
  EXPECT_EQ(drains, 1);
}

TEST(WatchServiceTest, HistoryIsNotReadOnTheStreamsThreadWhenNoWorkerTakesIt) {
  Harness harness({.read_threads = 1});
  harness.face.Stop();
  harness.member.loop.Put("a", "0");
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" start_revision: 2 })");
  EXPECT_THAT(stream.Take(), ElementsAre(Created(0, 2)));
  EXPECT_EQ(stream.call().status().code(), absl::StatusCode::kUnavailable);
}

TEST(WatchServiceTest, CloseEndsTheSubscriptions) {
  Harness harness;
  {
    StreamClient stream(harness, kWatch, Metadata("hasleader", "true"));
    stream.Send(R"(create_request { key: "a" progress_notify: true })");
    EXPECT_EQ(harness.member.hub().stats().watches, 1);
    EXPECT_EQ(harness.executor.timers(), 2u);
    harness.member.loop.Put("a", "0");
    stream.call().Cancel();
    EXPECT_EQ(harness.member.hub().stats().watches, 0);
    EXPECT_EQ(harness.executor.timers(), 0u);
  }
  harness.member.loop.Put("a", "1");
}

TEST(WatchServiceTest, HalfClosedStreamGoesOn) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.Send(R"(create_request { key: "a" })");
  stream.HalfClose();
  stream.Take();
  harness.member.loop.Put("a", "0");
  EXPECT_THAT(stream.Take(), SizeIs(1));
}

TEST(WatchServiceTest, LosesItsLeader) {
  Harness harness;
  StreamClient stream(harness, kWatch, Metadata("hasleader", "true"));
  StreamClient carefree(harness, kWatch);
  stream.Send(R"(create_request { key: "a" })");
  const auto tick = [&](uint64_t leader) {
    harness.member.facts.leader_id = leader;
    harness.executor.Advance(absl::Seconds(1));
  };
  tick(0);
  tick(0);
  tick(0x31);  // resets the count
  tick(0);
  tick(0);
  EXPECT_FALSE(stream.call().ended());
  tick(0);
  EXPECT_TRUE(stream.call().ended());
  EXPECT_EQ(Text(stream.call().status()), "UNAVAILABLE: etcdserver: no leader");
  EXPECT_FALSE(carefree.call().ended());

  StreamClient refused(harness, kWatch, Metadata("hasleader", "true"));
  EXPECT_EQ(Text(refused.call().status()), "UNAVAILABLE: etcdserver: no leader");
}

TEST(WatchServiceTest, MalformedMessageEndsTheStream) {
  Harness harness;
  StreamClient stream(harness, kWatch);
  stream.SendBytes("\xff\xff\xff");
  EXPECT_EQ(stream.call().status().code(), absl::StatusCode::kInternal);
}

}  // namespace
}  // namespace pintle::server::etcd::testing
