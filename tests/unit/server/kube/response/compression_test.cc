// Large responses in gzip, and lists from cached items, against plain ones from the store.
#include <zlib.h>

#include <future>
#include <random>
#include <thread>

#include "net/http/forwarding_exchange.h"
#include "object/text.h"
#include "server/kube/openapi_pages.h"
#include "server/kube/request/media.h"
#include "server/kube/response/gzip_encoder.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

const HeaderList kGzip = {{"accept-encoding", "gzip"}};

std::string Gunzip(std::string compressed) {
  z_stream stream{};
  EXPECT_EQ(inflateInit2(&stream, MAX_WBITS + 16), Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(compressed.data());
  stream.avail_in = static_cast<uInt>(compressed.size());
  std::string plain, buffer(1 << 16, '\0');
  int result = Z_OK;
  while (result == Z_OK) {
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = static_cast<uInt>(buffer.size());
    result = inflate(&stream, Z_NO_FLUSH);
    plain.append(buffer, 0, buffer.size() - stream.avail_out);
  }
  EXPECT_EQ(result, Z_STREAM_END);
  EXPECT_EQ(stream.avail_in, 0U);
  inflateEnd(&stream);
  return plain;
}

// Of so many different letters; 256: any bytes.
std::string RandomText(std::mt19937& random, size_t size, uint32_t letters) {
  std::string text(size, '\0');
  for (char& c : text) c = static_cast<char>('a' + random() % letters);
  return text;
}

TEST(GzipEncoder, ZlibReadsAnySequenceOfPieces) {
  std::mt19937 random(1);
  const size_t sizes[] = {0, 1, 7, 300, 65'535, 65'536, 200'000};
  for (int round = 0; round < 60; ++round) {
    GzipEncoder encoder;
    std::string plain, compressed;
    for (uint32_t left = 1 + random() % 4; left > 0; --left) {
      const std::string piece =
          RandomText(random, sizes[random() % std::size(sizes)], 1U << random() % 3 * 4);
      plain += piece;
      compressed += encoder.Compress(piece, left == 1);
    }
    ASSERT_TRUE(Gunzip(compressed) == plain) << round;
  }
}

class CompressionTest : public FaceTest {
 protected:
  void SetUp() override {
    options_.workers = {&worker_};
    options_.now = options_.monotonic_now = [this] { return now_; };
    Start(options_);
    Must(200, "GET", kMaps);
  }

  void Fill(int count, size_t max_bytes) {
    for (int i = 0; i < count; ++i) {
      Json object = ConfigMap(StrCat("m", random_() % 1000));
      object["metadata"]["annotations"]["a"] = RandomText(random_, 1 + random_() % max_bytes, 26);
      PutValue("/registry/configmaps/default/" + object["metadata"]["name"].get<std::string>(),
               EncodeStored(object));
    }
  }

  void RunBoth() {
    for (int i = 0; i < 200; ++i) {
      executor_.Run();
      worker_.Run();
    }
  }

  std::mt19937 random_{1};
  etcd::testing::FakeExecutor worker_;
  KubeOptions options_;
};

TEST_F(CompressionTest, OnlyAWorkerCompresses) {
  Json object = ConfigMap("large", {{"a", std::string(200'000, 'x')}});
  PutValue("/registry/configmaps/default/large", EncodeStored(object));
  for (const std::string& target : {StrCat(kMaps, "/large"), std::string(kMaps)}) {
    const auto exchange = Begin("GET", target, "", kGzip);
    executor_.Run();
    EXPECT_EQ(exchange->body(), "");
    RunBoth();
    EXPECT_EQ(exchange->headers().Get("content-encoding"), "gzip");
    EXPECT_LT(exchange->body().size(), 10'000U);
    EXPECT_TRUE(Gunzip(exchange->body()) == Do("GET", target)->body());
  }
}

TEST_F(CompressionTest, ListWaitsForAClientThatDoesNotRead) {
  Fill(400, 50'000);
  const auto exchange = std::make_shared<Exchange>(executor_);
  exchange->hold_unsent = true;
  BeginOn(exchange, "GET", kMaps, "", kGzip);
  int pauses = 0;
  for (RunBoth(); !exchange->finished() && pauses < 1000; RunBoth(), ++pauses) {
    EXPECT_LT(exchange->unsent_bytes(), size_t{2} << 20);
    exchange->Drain();
  }
  EXPECT_GT(pauses, 3);
  EXPECT_TRUE(Gunzip(exchange->body()) == Do("GET", kMaps)->body());
}

TEST_F(CompressionTest, NothingIsLeftOfAClientThatLeaves) {
  Fill(100, 50'000);
  for (int turns = 0; turns < 4; ++turns) {
    auto exchange = Begin("GET", kMaps, "", kGzip);
    for (int i = 0; i < turns; ++i) {
      worker_.Run();
      executor_.Run();
    }
    exchange->Finish();
    const std::weak_ptr<Exchange> weak = std::exchange(exchange, nullptr);
    RunBoth();
    EXPECT_TRUE(weak.expired()) << turns;
  }
}

TEST_F(CompressionTest, ResponsesThatWaitForTheWorkerHaveNoSeat) {
  Fill(100, 50'000);
  Json object = ConfigMap("large", {{"a", std::string(200'000, 'x')}});
  PutValue("/registry/configmaps/default/large", EncodeStored(object));
  const auto seats = [this] {
    int sum = 0;
    const auto page = Do("GET", "/metrics");
    for (const std::string_view line : Split(page->body(), '\n')) {
      if (line.starts_with("apiserver_flowcontrol_current_executing_seats"))
        sum += std::stoi(std::string(line.substr(line.rfind(' '))));
    }
    return sum;
  };
  const int alone = seats();
  EXPECT_GT(alone, 0);
  const auto get = Begin("GET", StrCat(kMaps, "/large"), "", kGzip);
  const auto list = Begin("GET", kMaps, "", kGzip);
  executor_.Run();
  list->Finish();  // its client leaves
  EXPECT_EQ(seats(), alone);
  RunBoth();
  EXPECT_EQ(seats(), alone);
}

TEST_F(CompressionTest, WatchesAndSmallListsStayPlain) {
  Fill(1, 10);
  Json object = ConfigMap("medium", {{"a", std::string(100'000, 'x')}});
  PutValue("/registry/configmaps/default/medium", EncodeStored(object));
  const auto list = Do("GET", kMaps, nullptr, kGzip);
  EXPECT_FALSE(list->headers().Has("content-encoding"));
  EXPECT_EQ(list->json()["items"].size(), 2U);
  const auto watch = Watch(StrCat(kMaps, "?watch=1"), kGzip);
  EXPECT_EQ(watch->TakeFrames().size(), 2U);
}

TEST_F(CompressionTest, CompressedOpenApiDocumentsEqualThePlainOnes) {
  for (const char* path : {"/openapi/v2", "/openapi/v3/api/v1", "/openapi/v2"}) {
    const auto compressed = Begin("GET", path, "", kGzip), plain = Begin("GET", path, "", {});
    RunBoth();
    EXPECT_EQ(compressed->headers().Get("content-encoding"), "gzip");
    EXPECT_EQ(compressed->headers().Get("etag"), plain->headers().Get("etag"));
    EXPECT_TRUE(Gunzip(compressed->body()) == plain->body());
  }
}

TEST(CompressedDocuments, KeepsTheMostRecentlyUsedWithinItsBound) {
  std::mt19937 random(1);
  const auto document = [&random](size_t size) {
    return std::make_shared<const OpenApiDocuments::Body>(
        OpenApiDocuments::Body{{base::SharedBytes(RandomText(random, size, 256))}, size, ""});
  };
  const auto a = document(1000), b = document(1000), c = document(1000), large = document(3000);
  CompressedDocuments kept(2500);
  const base::SharedBytes of_a = kept.Of(a), of_b = kept.Of(b), of_large = kept.Of(large);
  EXPECT_EQ(Gunzip(std::string(*of_large)), large->Join());
  EXPECT_FALSE(kept.Of(large) == of_large);
  EXPECT_TRUE(kept.Of(a) == of_a);
  kept.Of(c);
  EXPECT_TRUE(kept.Of(a) == of_a);
  EXPECT_FALSE(kept.Of(b) == of_b);
}

TEST_F(CompressionTest, CanBeTurnedOff) {
  options_.compresses_responses = false;
  Start(options_);
  Fill(100, 50'000);
  EXPECT_TRUE(Do("GET", kMaps, nullptr, kGzip)->json().contains("items"));
}

// A recording exchange on a real event loop.
class ExchangeOnLoop final : public net::ForwardingExchange {
 public:
  ExchangeOnLoop(std::shared_ptr<Exchange> inner, net::Executor& loop)
      : ForwardingExchange(std::move(inner)), loop_(loop) {}
  ~ExchangeOnLoop() override { released.set_value(); }
  net::Executor& executor() override { return loop_; }

  std::promise<void> released;

 private:
  net::Executor& loop_;
};

struct ListQuestion {
  std::string query, accept, expected;
};

std::string ListOn(net::Executor& loop, KubeFace& face, const ListQuestion& question) {
  etcd::testing::FakeExecutor unused;
  const auto recorded = std::make_shared<Exchange>(unused);
  auto exchange = std::make_shared<ExchangeOnLoop>(recorded, loop);
  const std::future<void> released = exchange->released.get_future();
  net::HttpRequest request{.method = "GET", .path = kMaps, .query = question.query};
  request.headers.Add("accept", question.accept);
  request.headers.Add("accept-encoding", "gzip");
  loop.Post([&, exchange = std::move(exchange)] { face.Handle(request, exchange); });
  released.wait();
  return recorded->headers().Has("content-encoding") ? Gunzip(recorded->body()) : recorded->body();
}

// The expected lists come from a server that has no cache and does not compress.
TEST_F(CompressionTest, ListsEqualPlainOnesOnSeveralThreads) {
  const std::string protobuf(kProtobufType);
  const std::string forms[] = {std::string(kJsonType), protobuf,
                               protobuf + ";as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"};
  net::IoThreads loops(4);
  options_.workers = {&loops.executor(2), &loops.executor(3)};
  options_.derived_cache_bytes = size_t{1} << 20;
  Start(options_);
  Must(200, "GET", kMaps);
  const std::unique_ptr<KubeFace> tested = std::move(face_);
  options_.derived_cache_bytes = 0;
  options_.workers.clear();
  Start(options_);
  std::vector<ListQuestion> questions;
  for (int round = 0; round < 4; ++round) {
    Fill(80, 16'000);
    for (const std::string& form : forms) {
      const std::string query = StrCat("resourceVersionMatch=Exact&limit=", random_() % 300,
                                       "&resourceVersion=", member_.loop.revision());
      const auto plain = Do("GET", StrCat(kMaps, "?", query), nullptr, {{"accept", form}});
      ASSERT_EQ(plain->status(), 200) << plain->body();
      questions.push_back({query, form, plain->body()});
    }
    std::vector<std::jthread> clients;
    for (const int client : {0, 1, 2}) {
      clients.emplace_back([&, client, random = std::mt19937(random_())]() mutable {
        for (int i = 0; i < 6; ++i) {
          const ListQuestion& asked = questions[random() % questions.size()];
          EXPECT_TRUE(ListOn(loops.executor(client % 2), *tested, asked) == asked.expected)
              << asked.query << " as " << asked.accept;
        }
      });
    }
  }
  loops.Stop();
}

// Lists too large to keep are measured first, from remembered sizes where there are any.
TEST_F(CompressionTest, MeasuredListsEqualKeptOnesOnSeveralThreads) {
  const std::string protobuf(kProtobufType);
  net::IoThreads loops(4);
  options_.workers = {&loops.executor(2), &loops.executor(3)};
  options_.derived_cache_bytes = 0;  // leaves room for the sizes of about 1,000 objects
  Start(options_);
  Must(200, "GET", kMaps);
  const auto put = [this](uint32_t number) {
    // The first are large, so that the list is expected to be larger than what may be kept.
    const std::string name = StrCat("m", 10'000 + number);
    const size_t size = number < 50 ? 30'000 + random_() % 100 : 1 + random_() % 200;
    PutValue("/registry/configmaps/default/" + name,
             EncodeStored(ConfigMap(name, {{"a", RandomText(random_, size, 26)}})));
  };
  for (uint32_t number = 0; number < 1500; ++number) put(number);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 100; ++i) put(random_() % 1500);
    const std::string query = StrCat("resourceVersionMatch=Exact&resourceVersion=",
                                     member_.loop.revision() - int64_t{round} * 50);
    // With a selector, nothing is expected of the size, so the list is kept and not measured.
    const std::string expected =
        ListOn(loops.executor(0), *face_, {query + "&labelSelector=!absent", protobuf});
    ASSERT_GT(expected.size(), size_t{1} << 20);
    std::vector<std::jthread> clients;
    for (const int client : {0, 1, 2}) {
      clients.emplace_back([&, client] {
        EXPECT_TRUE(ListOn(loops.executor(client % 2), *face_, {query, protobuf}) == expected);
      });
    }
  }
  loops.Stop();
}

}  // namespace
}  // namespace pintle::server::kube::testing
