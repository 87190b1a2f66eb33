// Large requests wait for memory by flow control (net/io/uploads.h, net/io/upload_queue.h).
#include "net/io/uploads.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

#include "net/io/upload_queue.h"
#include "net/server_session.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

constexpr size_t kQueueBytes = size_t{2} << 20;
constexpr size_t kUploadBytes = size_t{512} << 10;  // four fill the queue
constexpr size_t kAllBytes = SIZE_MAX;

// An HTTP/2 client that obeys flow control and interleaves its streams, as gRPC's clients do.
class UploadingClient {
 public:
  explicit UploadingClient(const ServerContext& context) : session_(host_, context) {
    Send(Hello() + Frame(kWindowUpdateFrame, 0, 0, Fixed32(1 << 30)));
  }
  ~UploadingClient() { session_.Closed(); }
  UploadingClient(const UploadingClient&) = delete;
  UploadingClient& operator=(const UploadingClient&) = delete;

  uint32_t Open(const std::string& head, std::string body, bool last) {
    const uint32_t id = std::exchange(next_id_, next_id_ + 2);
    streams_[id] = {.body = std::move(body), .last = last};
    unsent_ += Frame(kHeadersFrame, kEndHeaders, id, head);
    return id;
  }
  uint32_t Call(size_t bytes, std::string_view path = "/t.T/Put") {
    return Open(GrpcHead(path), GrpcMessage(std::string(bytes, 'v')), /*last=*/true);
  }
  void Append(uint32_t id, size_t bytes) {
    streams_.at(id).body += GrpcMessage(std::string(bytes, 'v'));
  }
  void Cancel(uint32_t id) {
    streams_.erase(id);
    unsent_ += Frame(kRstStreamFrame, 0, id, Fixed32(8));
  }

  // One round trip: sends what the windows allow, up to `max_bytes`, and reads the response.
  void Pump(size_t max_bytes = kAllBytes) {
    for (size_t before = 0; std::exchange(before, max_bytes) != max_bytes;) {
      for (auto& [id, stream] : streams_) max_bytes -= AddFrame(id, stream, max_bytes);
    }
    Send(std::exchange(unsent_, {}));
  }
  void Wait(absl::Duration time) {
    host_.manual.Advance(time);
    Read(host_.Flush(session_));
  }

  int resets() const { return resets_ + (host_.aborted || session_.done() ? 1 : 0); }
  bool is_open(uint32_t id) const { return streams_.contains(id); }
  bool is_idle() const { return streams_.empty(); }
  int64_t connection_window() const { return connection_window_; }

 private:
  struct Stream {
    std::string body;
    bool last = true;
    size_t sent = 0;
    int64_t credit = 0;  // beyond the initial window
  };

  size_t AddFrame(uint32_t id, Stream& stream, size_t max_bytes) {
    const int64_t window = std::min(connection_window_, initial_window_ + stream.credit);
    const size_t size = std::min({stream.body.size() - stream.sent, kHttp2FrameBytes, max_bytes,
                                  static_cast<size_t>(std::max<int64_t>(window, 0))});
    if (size == 0) return 0;
    const bool last = stream.last && stream.sent + size == stream.body.size();
    unsent_ += Frame(kDataFrame, last ? kEndStream : 0, id, stream.body.substr(stream.sent, size));
    stream.sent += size;
    stream.credit -= static_cast<int64_t>(size);
    connection_window_ -= static_cast<int64_t>(size);
    return size;
  }

  void Send(std::string_view bytes) { Read(host_.Exchange(session_, bytes)); }

  void Read(std::string bytes) {
    for (const ReceivedFrame& frame : TakeFrames(bytes)) {
      if (frame.type == kSettingsFrame) {
        ReadSettings(frame.payload);
      } else if (frame.type == kPingFrame) {
        unsent_ += Frame(kPingFrame, kAck, 0, frame.payload);
      } else if (frame.type == kWindowUpdateFrame && frame.stream == 0) {
        connection_window_ += ParseHttp2Number(frame.payload);
      } else if (frame.type == kWindowUpdateFrame && is_open(frame.stream)) {
        streams_.at(frame.stream).credit += ParseHttp2Number(frame.payload);
      } else if (frame.type == kRstStreamFrame || (frame.flags & kEndStream) != 0) {
        resets_ += frame.type == kRstStreamFrame && ErrorCode(frame) != 0 ? 1 : 0;
        streams_.erase(frame.stream);
      }
    }
  }

  void ReadSettings(std::string_view settings) {
    for (; !settings.empty(); settings.remove_prefix(6)) {
      if (settings[1] == 4) initial_window_ = ParseHttp2Number(settings.substr(2));
    }
  }

  FakeHost host_;
  ServerSession session_;
  std::map<uint32_t, Stream> streams_;
  std::string unsent_;
  uint32_t next_id_ = 1;
  int64_t initial_window_ = 65535;
  int64_t connection_window_ = 65535;
  int resets_ = 0;
};

class UploadsTest : public ::testing::Test {
 protected:
  UploadsTest() {
    router_.Unary("/t.T/Put", [this](std::string_view, const std::shared_ptr<GrpcCall>& call) {
      ++served_;
      call->Reply("");
    });
    router_.Unary("/t.T/Hold", [this](std::string_view, std::shared_ptr<GrpcCall> call) {
      held_.push_back(std::move(call));
    });
    router_.Unary("/t.T/Get", [](std::string_view, const std::shared_ptr<GrpcCall>& call) {
      call->Reply(std::string(kUploadBytes, 'v'));
    });
    router_.Stream("/t.T/Chat", [this](const std::shared_ptr<GrpcCall>&) {
      auto stream = std::make_unique<LambdaStream>();
      stream->on_message = [this](const std::string&) { ++messages_; };
      return stream;
    });
  }

  UploadingClient& Connect() {
    return *clients_.emplace_back(std::make_unique<UploadingClient>(context_));
  }
  // Clients that begin an upload each, and send no more than that until they are pumped.
  void BeginUploads(int count) {
    for (int i = 0; i < count; ++i) {
      Connect().Call(kUploadBytes);
      clients_.back()->Pump();
    }
  }
  void Wait(int ticks) {
    for (int i = 0; i < ticks; ++i) {
      for (const auto& client : clients_) client->Wait(Uploads::kTick);
    }
  }
  // Pumps all clients until they are served. Returns the most that the server has buffered.
  size_t Finish() {
    int64_t peak = 0;
    const auto is_idle = [](const auto& client) { return client->is_idle(); };
    for (int round = 0; round < 2000 && !std::ranges::all_of(clients_, is_idle); ++round) {
      for (const auto& client : clients_) {
        client->Pump(100'000);
        client->Wait(BacklogPart::kLookAgain);
        peak = std::max(peak, account_->requests.used());
        EXPECT_LE(queue_->reserved_bytes(), kQueueBytes);
      }
    }
    EXPECT_TRUE(std::ranges::all_of(clients_, is_idle));
    EXPECT_EQ(Resets(), 0);
    return static_cast<size_t>(peak);
  }
  int Resets() const {
    int sum = 0;
    for (const auto& client : clients_) sum += client->resets();
    return sum;
  }

  GrpcRouter router_;
  LambdaHandler handler_{[this](HttpRequest request, std::shared_ptr<HttpExchange> exchange) {
    ++served_;
    EchoHandler(std::move(request), std::move(exchange));
  }};
  int served_ = 0;
  int messages_ = 0;
  std::vector<std::shared_ptr<GrpcCall>> held_;
  const std::shared_ptr<UploadQueue> queue_ = std::make_shared<UploadQueue>(kQueueBytes);
  const std::shared_ptr<Account> account_ =
      std::make_shared<Account>(Account::Limits{.requests = 4 * kQueueBytes});
  const ServerContext context_{ServerOptions{.max_grpc_message_bytes = 2 * kQueueBytes,
                                             .max_http_body_bytes = kUploadBytes,
                                             .account = account_,
                                             .upload_queue = queue_},
                               &router_, handler_};
  std::vector<std::unique_ptr<UploadingClient>> clients_;
};

TEST_F(UploadsTest, ManyClientsWaitInsteadOfBeingReset) {
  BeginUploads(40);
  EXPECT_LE(Finish(), kQueueBytes + 40 * BacklogPart::kShareBytes);
  EXPECT_EQ(served_, 40);
  EXPECT_EQ(queue_->reserved_bytes(), 0u);
}

TEST_F(UploadsTest, ManyStreamsOfAnySizeWaitInsteadOfBeingReset) {
  std::minstd_rand random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): repeatable
  for (int i = 0; i < 4; ++i) {
    UploadingClient& client = Connect();
    for (int call = 0; call < 150; ++call) client.Call(random() % (size_t{4096} << (call % 8)));
    for (size_t bytes = 65'530; bytes < 65'540; ++bytes) client.Call(bytes);
  }
  EXPECT_LE(Finish(), 3 * kQueueBytes);
  EXPECT_EQ(served_, 4 * 160);
}

TEST_F(UploadsTest, OneConnectionIsThrottledWithoutAQueue) {
  const ServerContext context{ServerOptions(), &router_, handler_};
  UploadingClient client(context);
  for (int call = 0; call < 100; ++call) client.Call(size_t{1} << 20);
  for (int round = 0; round < 200; ++round) client.Pump();
  EXPECT_EQ(client.resets(), 0);
  EXPECT_EQ(served_, 100);
}

TEST_F(UploadsTest, ARequestAboveTheLimitRunsAlone) {
  UploadingClient& client = Connect();
  client.Call(kQueueBytes + 1);
  client.Call(kQueueBytes + 1);
  client.Pump();
  EXPECT_EQ(queue_->reserved_bytes(), kQueueBytes + 1);
  for (int round = 0; round < 2; ++round) client.Pump();
  EXPECT_EQ(served_, 2) << "one round trip each";
}

TEST_F(UploadsTest, SmallRequestsPassOnAConnectionWhoseUploadsWait) {
  BeginUploads(40);
  UploadingClient& client = Connect();
  const uint32_t chat = client.Open(GrpcHead("/t.T/Chat"), "", /*last=*/false);
  for (int call = 0; call < 20; ++call) client.Call(kUploadBytes);
  for (int round = 0; round < 3; ++round) client.Pump();
  for (int i = 1; i <= 100; ++i) {
    client.Append(chat, 1000);
    client.Call(100);
    client.Pump();
    ASSERT_EQ(messages_, i);
    ASSERT_EQ(served_, i);
  }
  client.Call(60'000);
  for (int round = 0; round < 2; ++round) client.Pump();
  EXPECT_EQ(served_, 101);
}

TEST_F(UploadsTest, AStreamReservesEachOfItsLargeMessages) {
  UploadingClient& client = Connect();
  const uint32_t chat = client.Open(GrpcHead("/t.T/Chat"), "", /*last=*/false);
  for (int i = 0; i < 20; ++i) client.Append(chat, i % 3 == 0 ? 10 : kUploadBytes);
  for (int round = 0; round < 20; ++round) client.Pump();
  EXPECT_EQ(messages_, 20);
  EXPECT_LE(queue_->reserved_bytes(), kUploadBytes);
}

TEST_F(UploadsTest, ConnectionsTakeTurns) {
  UploadingClient& greedy = Connect();
  for (int call = 0; call < 40; ++call) greedy.Call(kUploadBytes);
  for (int round = 0; round < 2; ++round) greedy.Pump();
  UploadingClient& modest = Connect();
  modest.Call(kUploadBytes);
  for (int round = 0; round < 100 && !modest.is_idle(); ++round) {
    modest.Pump();
    greedy.Pump();
  }
  EXPECT_TRUE(modest.is_idle());
  EXPECT_LT(served_, 20);
}

TEST_F(UploadsTest, StalledUploadsAreResetOnlyWhileOthersWait) {
  BeginUploads(4);
  Wait(100);
  EXPECT_EQ(Resets(), 0);
  UploadingClient& live = Connect();
  live.Call(kUploadBytes);
  live.Pump();
  Wait(1);
  EXPECT_EQ(Resets(), 1);
  live.Pump();
  EXPECT_EQ(served_, 1);
}

TEST_F(UploadsTest, ANewClientDoesNotWaitForEveryStalledOne) {
  BeginUploads(41);
  Wait(Uploads::kPatienceTicks + 2);
  clients_.back()->Pump();
  EXPECT_EQ(served_, 1);
}

TEST_F(UploadsTest, AStalledClientReservesNothingUntilItResponds) {
  UploadingClient& frozen = Connect();
  for (int call = 0; call < 8; ++call) frozen.Call(kUploadBytes);
  frozen.Pump();
  ASSERT_EQ(queue_->reserved_bytes(), kQueueBytes);
  Wait(Uploads::kPatienceTicks + 2);
  EXPECT_EQ(frozen.resets(), 4);
  EXPECT_EQ(queue_->reserved_bytes(), 0u);
  EXPECT_FALSE(queue_->has_waiters());
  for (int round = 0; round < 10; ++round) frozen.Pump();
  EXPECT_EQ(served_, 4);
}

TEST_F(UploadsTest, LaterReadsDoNotStarveAnUpload) {
  UploadingClient& client = Connect();
  std::vector<uint32_t> earlier(40);
  for (uint32_t& id : earlier) id = client.Call(1, "/t.T/Get");
  client.Call(kUploadBytes);
  for (int call = 0; call < 40; ++call) client.Call(1, "/t.T/Get");
  for (int round = 0; round < 3; ++round) client.Pump();
  EXPECT_EQ(queue_->reserved_bytes(), 0u) << "behind reads that wait for room";
  for (const uint32_t id : earlier) client.Cancel(id);
  for (int round = 0; round < 3; ++round) client.Pump();
  EXPECT_EQ(queue_->reserved_bytes(), kUploadBytes);
}

TEST_F(UploadsTest, BusyConnectionsGetLargeWindowsUpToTheLimit) {
  const auto queue = std::make_shared<UploadQueue>(UploadQueue::kLargeWindowBytes);
  const ServerContext context{ServerOptions{.upload_queue = queue}, &router_, handler_};
  const auto grows = [](UploadingClient& client) {
    for (int call = 0; call < 1000; ++call) {
      client.Call(1000);
      client.Pump();
    }
    return client.connection_window() > UploadQueue::kLargeWindowBytes / 2;
  };
  auto first = std::make_unique<UploadingClient>(context);
  UploadingClient second(context);
  EXPECT_TRUE(grows(*first));
  EXPECT_FALSE(grows(second));
  first.reset();
  EXPECT_TRUE(grows(second));
}

TEST_F(UploadsTest, SlowClientsStayAndTricklingOnesDoNot) {
  BeginUploads(8);
  for (int tick = 0; tick < 4 * Uploads::kPatienceTicks; ++tick) {
    clients_[0]->Pump(Uploads::kMinProgressBytes / 4);
    clients_[1]->Pump(10);
    clients_[0]->Wait(Uploads::kTick);
    clients_[1]->Wait(Uploads::kTick);
  }
  EXPECT_EQ(clients_[0]->resets(), 0);
  EXPECT_EQ(clients_[1]->resets(), 1);
}

TEST_F(UploadsTest, RequestsInProgressKeepTheirReservationForAWhile) {
  UploadingClient& client = Connect();
  for (int call = 0; call < 6; ++call) client.Call(kUploadBytes, "/t.T/Hold");
  for (int round = 0; round < 10; ++round) client.Pump();
  ASSERT_EQ(held_.size(), 4u);
  held_[0]->Reply("");
  for (int round = 0; round < 10; ++round) client.Pump();
  EXPECT_EQ(held_.size(), 5u);
  Wait(Uploads::kPatienceTicks + 1);
  client.Pump();
  EXPECT_EQ(held_.size(), 6u);
  EXPECT_EQ(Resets(), 0);
}

TEST_F(UploadsTest, CancelledUploadsLeaveNeitherReservationNorWindow) {
  UploadingClient& client = Connect();
  const int64_t window = client.connection_window();
  for (int i = 0; i < 50; ++i) {
    const uint32_t id = client.Call(kUploadBytes);
    client.Pump(1000);
    client.Cancel(id);
  }
  client.Pump();
  EXPECT_EQ(queue_->reserved_bytes(), 0u);
  EXPECT_LE(client.connection_window(), window + int64_t{kUploadBytes});
  BeginUploads(10);
  clients_.clear();
  EXPECT_EQ(queue_->reserved_bytes(), 0u);
  EXPECT_FALSE(queue_->has_waiters());
}

TEST_F(UploadsTest, HttpBodiesWaitWithAndWithoutALength) {
  const std::string post = Field(":method", "POST") + Field(":scheme", "http") +
                           Field(":path", "/") + Field(":authority", "h");
  const std::string length = Field("content-length", std::to_string(kUploadBytes));
  for (int i = 0; i < 10; ++i) {
    UploadingClient& client = Connect();
    client.Open(post + length, std::string(kUploadBytes, 'b'), /*last=*/true);
    client.Open(post, std::string(kUploadBytes, 'b'), /*last=*/true);
    client.Open(post, std::string(kUploadBytes / 5, 'b'), /*last=*/true);
  }
  // A body without a length gets a second window before it counts as large.
  EXPECT_LE(Finish(), kQueueBytes + 50 * BacklogPart::kShareBytes);
  EXPECT_EQ(served_, 30);
}

TEST_F(UploadsTest, Http1BodiesWaitInTheKernel) {
  BeginUploads(4);
  FakeHost host;
  ServerSession session(host, context_);
  const std::string head = "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 200000\r\n\r\n";
  EXPECT_EQ(host.Exchange(session, head + "b"), "");
  EXPECT_FALSE(session.WantsRead());
  clients_[0]->Pump();
  host.manual.Advance(BacklogPart::kLookAgain);
  EXPECT_TRUE(session.WantsRead());
  EXPECT_TRUE(host.Exchange(session, std::string(199'999, 'b')).starts_with("HTTP/1.1 200 "));
  EXPECT_EQ(queue_->reserved_bytes(), 3 * kUploadBytes);
  // The next one stalls while another client waits.
  host.Exchange(session, head + "b");
  BeginUploads(1);
  for (int tick = 0; tick <= Uploads::kPatienceTicks; ++tick) host.manual.Advance(Uploads::kTick);
  EXPECT_TRUE(host.Flush(session).starts_with("HTTP/1.1 408 "));
  EXPECT_FALSE(queue_->has_waiters());
  session.Closed();
}

TEST_F(UploadsTest, AClientThatIgnoresTheThrottleIsResetAtTheBudget) {
  FakeHost host;
  ServerSession session(host, context_);
  host.Exchange(session, Hello());
  const std::string begun = GrpcMessage(std::string(kUploadBytes, 'v')).substr(0, 16'000);
  for (uint32_t id = 1; id < 1400; id += 2) {
    host.Exchange(session, Frame(kHeadersFrame, kEndHeaders, id, GrpcHead("/t.T/Put")) +
                               Frame(kDataFrame, 0, id, begun));
  }
  EXPECT_LE(account_->requests.used(), account_->requests.limit() + 16'000);
  session.Closed();
}

}  // namespace
}  // namespace pintle::net
