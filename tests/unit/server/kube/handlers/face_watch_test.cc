// Watches that begin with a list, as today's informers want them, and watches by WebSocket; lists
// too large to be held whole.
#include <random>

#include "absl/strings/escaping.h"
#include "base/byte_codec.h"
#include "object/model/codec/protobuf_objects.h"
#include "server/kube/request/media.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

const HeaderList kAsTable = {
    {"accept", "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"}};
const HeaderList kAsInformers = {
    {"accept", "application/vnd.kubernetes.protobuf,application/json"}};
const HeaderList kAsMetadataInformers = {
    {"accept",
     "application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,"
     "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json"}};
const HeaderList kSocket = {{"connection", "Upgrade"}, {"upgrade", "websocket"}};
constexpr char kStreamed[] =
    "?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true";

Json AsJson(std::string_view envelope) {
  // PartialObjectMetadata is no kind of the schema's; like all others it has metadata in front.
  const Definition* any = BuiltInSchema().FindByKind("v1", "Namespace");
  const auto decoded = DecodeProtobuf(BuiltInSchema(), any, envelope);
  EXPECT_TRUE(decoded.ok()) << decoded.status();
  return decoded.value_or(Json());
}

// The frames of a watch in protobuf, as those in JSON are.
std::vector<Json> TakeProtobufFrames(const Exchange& watch) {
  std::vector<Json> frames;
  std::string_view rest = watch.body();
  while (rest.size() > 4) {
    size_t size = 0;
    for (int i = 0; i < 4; ++i) size = size << 8 | static_cast<uint8_t>(rest[i]);
    base::ByteReader reader(rest.substr(4, size));
    Json frame;
    for (base::WireField field; base::NextField(reader, field);) {
      if (field.number == 1) frame["type"] = std::string(field.bytes);
      if (field.number != 2) continue;
      base::ByteReader raw(field.bytes);
      base::NextField(raw, field);
      frame["object"] = AsJson(field.bytes);
    }
    frames.push_back(std::move(frame));
    rest.remove_prefix(4 + size);
  }
  return frames;
}

// "ADDED a", "BOOKMARK 7", "BOOKMARK 7 end".
std::vector<std::string> Tell(const std::vector<Json>& frames) {
  std::vector<std::string> texts;
  for (const Json& frame : frames) {
    const Json& metadata = frame["object"]["metadata"];
    std::string text = frame["type"];
    if (text == "ERROR") {
      text += " " + frame["object"]["message"].get<std::string>();
    } else if (text != "BOOKMARK") {
      text += " " + metadata["name"].get<std::string>();
    } else {
      text += " " + metadata["resourceVersion"].get<std::string>();
      if (metadata.contains("annotations"))
        text += metadata["annotations"]["k8s.io/initial-events-end"] == "true" ? " end" : " ?";
    }
    texts.push_back(text);
  }
  return texts;
}

class FaceWatchTest : public FaceTest {
 protected:
  std::string Revision() { return std::to_string(member_.loop.revision()); }
};

TEST_F(FaceWatchTest, BeginsWithAListAndSaysWhereItEnds) {
  Must(201, "POST", kMaps, ConfigMap("a"));
  Must(201, "POST", kMaps, ConfigMap("b"));
  for (const std::string& version :
       {std::string(), std::string("&resourceVersion=0"), "&resourceVersion=" + Revision()}) {
    auto watch = Watch(kMaps + (kStreamed + version));
    const std::vector<Json> frames = watch->TakeFrames();
    EXPECT_THAT(Tell(frames), ElementsAre("ADDED a", "ADDED b", "BOOKMARK " + Revision() + " end"))
        << version;
    EXPECT_EQ(frames[2]["object"]["kind"], "ConfigMap");
    const std::string blueprint = frames[2]["object"]["metadata"]["annotations"]
                                        ["kubernetes.io/initial-events-list-blueprint"];
    std::string list;
    ASSERT_TRUE(absl::Base64Unescape(blueprint, &list));
    EXPECT_EQ(Json::parse(list), Json::parse(R"({"kind":"ConfigMapList","apiVersion":"v1",
                                                 "metadata":{},"items":[]})"));
    const Json changed =
        Patch(200, std::string(kMaps) + "/a", "merge", {{"data", {{"v", version}}}});
    EXPECT_THAT(Tell(watch->TakeFrames()), ElementsAre("MODIFIED a"));
  }
}

TEST_F(FaceWatchTest, TellsTheEndOfAnEmptyCollection) {
  Must(200, "GET", kMaps);
  auto watch = Watch(std::string(kMaps) + kStreamed);
  EXPECT_THAT(Tell(watch->TakeFrames()), ElementsAre("BOOKMARK " + Revision() + " end"));
}

TEST_F(FaceWatchTest, AVersionThatIsNotReachedIsAnErrorInTheStream) {
  Must(201, "POST", kMaps, ConfigMap("a"));
  auto watch = Watch(std::string(kMaps) + kStreamed + "&resourceVersion=999999");
  EXPECT_EQ(watch->status(), 200);
  const std::vector<Json> frames = watch->TakeFrames();
  EXPECT_THAT(Tell(frames), ElementsAre("ERROR Timeout: Too large resource version: 999999, "
                                        "current: " +
                                        Revision()));
  EXPECT_EQ(frames[0]["object"]["details"]["causes"][0]["reason"], "ResourceVersionTooLarge");
  EXPECT_TRUE(watch->finished());
}

TEST_F(FaceWatchTest, WithoutInitialEventsItBeginsNow) {
  Must(201, "POST", kMaps, ConfigMap("a"));
  for (const char* version : {"", "&resourceVersion=0"}) {
    auto watch =
        Watch(std::string(kMaps) +
              "?watch=1&sendInitialEvents=false&resourceVersionMatch=NotOlderThan" + version);
    EXPECT_TRUE(watch->TakeFrames().empty());
    Patch(200, std::string(kMaps) + "/a", "merge", {{"data", {{"v", version}}}});
    EXPECT_THAT(Tell(watch->TakeFrames()), ElementsAre("MODIFIED a"));
  }
}

TEST_F(FaceWatchTest, RefusesWhatUpstreamRefuses) {
  const auto refusal = [&](const std::string& query) {
    const Json status = Must(422, "GET", kMaps + query);
    std::string text;
    for (const Json& cause : status["details"]["causes"])
      text += cause["field"].get<std::string>() + ": " + cause["message"].get<std::string>() + "|";
    return text;
  };
  EXPECT_EQ(refusal("?watch=1&sendInitialEvents=true"),
            "resourceVersionMatch: Forbidden: sendInitialEvents requires setting "
            "resourceVersionMatch to NotOlderThan|");
  EXPECT_EQ(refusal("?watch=1&resourceVersionMatch=NotOlderThan"),
            "resourceVersionMatch: Forbidden: resourceVersionMatch is forbidden for watch unless "
            "sendInitialEvents is provided|");
  EXPECT_EQ(refusal("?watch=1&sendInitialEvents=true&resourceVersionMatch=Exact"),
            "resourceVersionMatch: Forbidden: sendInitialEvents requires setting "
            "resourceVersionMatch to NotOlderThan|resourceVersionMatch: Unsupported value: "
            "\"Exact\": supported values: \"NotOlderThan\"|");
  EXPECT_EQ(refusal(std::string(kStreamed) + "&continue=x"),
            "resourceVersionMatch: Forbidden: resourceVersionMatch is forbidden when continue is "
            "provided|");
  EXPECT_EQ(refusal("?sendInitialEvents=true"),
            "sendInitialEvents: Forbidden: sendInitialEvents is forbidden for list|");
}

TEST_F(FaceWatchTest, InformersGetProtobuf) {
  Must(201, "POST", kPods, Pod("a"));
  auto watch = Watch(std::string(kPods) + kStreamed, kAsInformers);
  EXPECT_EQ(watch->headers().Get("content-type"),
            "application/vnd.kubernetes.protobuf;stream=watch");
  const std::string end = "BOOKMARK " + Revision() + " end";
  const Json made = Must(201, "POST", kPods, Pod("b"));
  const std::vector<Json> frames = TakeProtobufFrames(*watch);
  EXPECT_THAT(Tell(frames), ElementsAre("ADDED a", end, "ADDED b"));
  EXPECT_EQ(frames[2]["object"], made);
  auto metadata = Watch(std::string(kPods) + kStreamed, kAsMetadataInformers);
  const std::vector<Json> parts = TakeProtobufFrames(*metadata);
  ASSERT_EQ(parts.size(), 3u);
  EXPECT_EQ(parts[1]["object"], Json({{"kind", "PartialObjectMetadata"},
                                      {"apiVersion", "meta.k8s.io/v1"},
                                      {"metadata", made["metadata"]}}));
  const Json list = AsJson(Do("GET", kPods, nullptr, kAsInformers)->body());
  EXPECT_EQ(list["kind"], "PodList");
  EXPECT_EQ(Version(list), Revision());
  Json item = made;
  item.erase("kind");
  item.erase("apiVersion");
  EXPECT_EQ(list["items"][1], item);
}

// Any kind: a bookmark is an object with hardly anything in it.
TEST_F(FaceWatchTest, TablesTellTheEndInARow) {
  for (const Resource& resource : AllResources()) {
    const std::vector<std::string>& verbs = resource.verbs;
    if (std::find(verbs.begin(), verbs.end(), "watch") == verbs.end()) continue;
    if (resource.make_all != nullptr) continue;  // nothing is stored that could change
    const std::string root =
        resource.group.empty() ? "/api/v1/" : "/apis/" + resource.group_version() + "/";
    auto watch = Watch(root + resource.plural + kStreamed + "&includeObject=None", kAsTable);
    const std::vector<Json> frames = watch->TakeFrames();
    ASSERT_FALSE(frames.empty()) << resource.kind;
    const Json& table = frames.back()["object"];
    EXPECT_EQ(table["kind"], "Table") << resource.kind;
    ASSERT_EQ(table["rows"].size(), 1u) << resource.kind;
    EXPECT_EQ(table["rows"][0]["object"]["metadata"]["annotations"]["k8s.io/initial-events-end"],
              "true");
  }
}

TEST_F(FaceWatchTest, ManyWatchersGetTheSameInTheirOwnForm) {
  std::vector<std::shared_ptr<Exchange>> plain, selecting;
  for (int i = 0; i < 3; ++i) {
    plain.push_back(Watch(std::string(kMaps) + "?watch=1"));
    selecting.push_back(Watch(std::string(kMaps) + "?watch=1&labelSelector=app%3Dx"));
  }
  auto protobuf = Watch(std::string(kMaps) + "?watch=1", kAsInformers);
  auto table = Watch(std::string(kMaps) + "?watch=1", kAsTable);
  Json map = ConfigMap("p");
  map["metadata"]["labels"] = {{"app", "x"}};
  Must(201, "POST", kMaps, map);
  Patch(200, std::string(kMaps) + "/p", "merge", {{"metadata", {{"labels", {{"app", "y"}}}}}});
  Must(200, "DELETE", std::string(kMaps) + "/p");
  for (int i = 0; i < 3; ++i) {
    const std::vector<Json> all = plain[i]->TakeFrames();
    ASSERT_GE(all.size(), 3u);
    EXPECT_EQ(Tell(all)[1], "MODIFIED p");
    EXPECT_EQ(Tell(all).back(), "DELETED p");
    EXPECT_EQ(Version(all.back()["object"]), Revision());
    EXPECT_THAT(Tell(selecting[i]->TakeFrames()), ElementsAre("ADDED p", "DELETED p"));
  }
  EXPECT_EQ(Tell(TakeProtobufFrames(*protobuf)).back(), "DELETED p");
  EXPECT_EQ(table->TakeFrames()[0]["object"]["kind"], "Table");
}

TEST_F(FaceWatchTest, BookmarksComeMoreOftenThanCompactions) {
  KubeOptions options;
  options.compaction.interval = absl::Seconds(20);
  Start(std::move(options));
  const auto watch = Watch(std::string(kMaps) + "?watch=1&allowWatchBookmarks=true");
  watch->TakeFrames();
  Must(201, "POST", kPods, Pod("unrelated"));
  executor_.Advance(absl::Seconds(11));
  EXPECT_THAT(Tell(watch->TakeFrames()), ElementsAre("BOOKMARK " + Revision()));
}

TEST_F(FaceWatchTest, BookmarksComeEveryTenSecondsWhileTheStoreCompactsEarly) {
  const auto watch = Watch(std::string(kMaps) + "?watch=1&allowWatchBookmarks=true");
  watch->TakeFrames();
  for (const bool is_early : {false, true, true, false}) {
    member_.is_compacting_early = is_early;
    Must(201, "POST", kPods, Pod("unrelated-" + Revision()));
    executor_.Advance(absl::Seconds(10));
    EXPECT_EQ(Tell(watch->TakeFrames()), std::vector(is_early ? 1 : 0, "BOOKMARK " + Revision()));
  }
}

TEST_F(FaceWatchTest, BeginsWithABookmarkForClientGoUnlessThereIsAnEvent) {
  const HeaderList as_go = {{"user-agent", "operator/v1 (linux/amd64) kubernetes/abcdef0"}};
  const std::string before = Version(Must(201, "POST", kMaps, ConfigMap("a")));
  const std::string last = Version(Must(201, "POST", kMaps, ConfigMap("b")));
  Must(201, "POST", kPods, Pod("unrelated"));
  const std::string plain = std::string(kMaps) + "?watch=1&resourceVersion=";
  const std::string from = std::string(kMaps) + "?watch=1&allowWatchBookmarks=1&resourceVersion=";
  const std::string bookmark = "BOOKMARK " + Revision();
  EXPECT_THAT(Tell(Watch(from + Revision(), as_go)->TakeFrames()), ElementsAre(bookmark));
  EXPECT_THAT(Tell(Watch(from + last, as_go)->TakeFrames()), ElementsAre(bookmark));
  EXPECT_THAT(Tell(Watch(from + before, as_go)->TakeFrames()), ElementsAre("ADDED b"));
  // It never takes back what the client has seen on another member.
  EXPECT_THAT(Tell(Watch(from + "99999", as_go)->TakeFrames()), ElementsAre("BOOKMARK 99999"));
  EXPECT_THAT(Watch(plain + last, as_go)->TakeFrames(), ElementsAre());
  EXPECT_THAT(Watch(from + last)->TakeFrames(), ElementsAre());
  // Only a table's first frame has the column definitions.
  const HeaderList as_table = {as_go[0],
                               {"accept", "application/json;as=Table;v=v1;g=meta.k8s.io"}};
  EXPECT_THAT(Watch(from + last, as_table)->TakeFrames(), ElementsAre());
  EXPECT_THAT(Tell(TakeProtobufFrames(*Watch(from + last, kAsMetadataInformers))),
              ElementsAre(bookmark));
  const std::vector<Json> frames = TakeProtobufFrames(*Watch(from + last, kAsInformers));
  ASSERT_THAT(Tell(frames), ElementsAre(bookmark));
  EXPECT_EQ(frames[0]["object"]["kind"], "ConfigMap");
  EXPECT_EQ(frames[0]["object"]["apiVersion"], "v1");
}

TEST_F(FaceWatchTest, WatchesOfAConnectionShareTimersAndEndEachAtItsTime) {
  struct Opened {
    std::shared_ptr<Exchange> exchange;
    int ends_at;
  };
  constexpr int kConnections = 3;
  std::mt19937 random(1);
  std::vector<Opened> open;
  Must(200, "GET", kMaps);
  const size_t other_timers = executor_.timers();
  for (int second = 0; second < 400; ++second) {
    for (int i = second < 300 ? static_cast<int>(random() % 4) : 0; i > 0; --i) {
      peer_ = "10.0.0.1:" + std::to_string(random() % kConnections);
      const int timeout = 1 + static_cast<int>(random() % 90);
      open.push_back(
          {Watch(std::string(kMaps) + "?watch=1&timeoutSeconds=" + std::to_string(timeout)),
           second + timeout});
    }
    if (!open.empty() && random() % 3 == 0) {
      const auto leaving = open.begin() + static_cast<ptrdiff_t>(random() % open.size());
      leaving->exchange->Close();
      open.erase(leaving);
    }
    ASSERT_LE(executor_.timers(), other_timers + 3 * kConnections);
    now_ += absl::Seconds(1);
    executor_.Advance(absl::Seconds(1));
    for (const Opened& each : open)
      ASSERT_EQ(each.exchange->finished(), each.ends_at <= second + 1) << second;
    std::erase_if(open, [](const Opened& each) { return each.exchange->finished(); });
  }
  EXPECT_EQ(executor_.timers(), other_timers);
}

TEST_F(FaceWatchTest, ByWebSocket) {
  Must(201, "POST", kMaps, ConfigMap("a"));
  const auto offer = [&](HeaderList more) {
    more.insert(more.end(), kSocket.begin(), kSocket.end());
    auto exchange = std::make_shared<Exchange>(executor_);
    exchange->takes_websocket = true;
    BeginOn(exchange, "GET", std::string(kMaps) + "?watch=1", "", more);
    executor_.Run();
    streams_.push_back(exchange);
    return exchange;
  };
  auto plain = offer({});
  EXPECT_EQ(plain->status(), 101);
  EXPECT_FALSE(plain->headers().Has("sec-websocket-protocol"));
  EXPECT_THAT(Tell(plain->TakeFrames()), ElementsAre("ADDED a"));
  auto browser = offer({{"origin", "http://localhost:8001"},
                        {"sec-websocket-protocol",
                         "base64url.bearer.authorization.k8s.io.eA, base64.binary.k8s.io"}});
  EXPECT_EQ(browser->headers().Get("sec-websocket-protocol"), "base64.binary.k8s.io");
  EXPECT_EQ(offer({{"accept", "application/vnd.kubernetes.protobuf"}})->status(), 406);
  EXPECT_EQ(offer({{"origin", "http://localhost.example.com"}})->status(), 403);
  EXPECT_EQ(offer({{"origin", "null"}})->status(), 403);
}

// More than is held whole: it comes in pieces, as the client takes them, and is the same.
TEST_F(FaceWatchTest, ListsLargerThanMemoryLikesComeInPieces) {
  Must(200, "GET", "/readyz");
  constexpr int kCount = 90;
  for (int i = 0; i < kCount; ++i) {
    const std::string name = "m" + std::to_string(100 + i);
    member_.loop.Put("/registry/configmaps/default/" + name,
                     R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":")" + name +
                         R"("},"data":{"k":")" + std::string(400'000, 'x') + "\"}}");
  }
  for (const bool protobuf : {false, true}) {
    auto list = std::make_shared<Exchange>(executor_);
    list->hold_unsent = true;
    BeginOn(list, "GET", kMaps, "", protobuf ? kAsInformers : HeaderList());
    executor_.Run();
    size_t most = 0;
    for (int i = 0; i < 1000 && !list->finished(); ++i) {
      most = std::max(most, list->unsent_bytes());
      list->Drain();
      executor_.Run();
    }
    ASSERT_TRUE(list->finished());
    EXPECT_LT(most, 25'000'000u);
    if (!protobuf) {  // to parse so much takes seconds
      EXPECT_TRUE(
          list->body().ends_with(R"(],"metadata":{"resourceVersion":")" + Revision() + "\"}}"));
      size_t items = 0;
      for (size_t at = 0; (at = list->body().find(R"("name":"m)", at)) != std::string::npos; ++at)
        ++items;
      EXPECT_EQ(items, static_cast<size_t>(kCount));
      continue;
    }
    const Json whole = AsJson(list->body());
    ASSERT_EQ(whole["items"].size(), static_cast<size_t>(kCount));
    EXPECT_EQ(whole["items"][kCount - 1]["metadata"]["name"], "m189");
    EXPECT_EQ(Version(whole), Revision());
  }
}

TEST_F(FaceWatchTest, OutlastsAnElectionButNotALostLeader) {
  const auto watch = Do("GET", std::string(kMaps) + "?watch=true");
  const auto other = Do("GET", std::string(kPods) + "?watch=true");
  for (const uint64_t leader : {0, 1, 0, 0}) {
    EXPECT_FALSE(watch->finished());
    member_.facts.leader_id = leader;
    executor_.Advance(absl::Seconds(5));
  }
  EXPECT_TRUE(watch->finished());
  EXPECT_EQ(watch->TakeFrames().at(0)["object"]["code"], 503);
  EXPECT_TRUE(other->finished());
}

TEST_F(FaceWatchTest, OutlastsElectionsThatCoincideWithItsChecks) {
  const auto watch = Do("GET", std::string(kMaps) + "?watch=true");
  member_.facts.leader_id = 0;
  for (int election = 0; election < 3; ++election) {
    executor_.Advance(absl::Seconds(5));
    ++member_.facts.leader_changes;
  }
  EXPECT_FALSE(watch->finished());
  for (int check = 0; check < 2; ++check) executor_.Advance(absl::Seconds(5));
  EXPECT_TRUE(watch->finished());
}

TEST_F(FaceWatchTest, ListsInEveryForm) {
  Must(201, "POST", kMaps, ConfigMap("a", {{"k", "v"}}));
  const Json plain = Must(200, "GET", kMaps);
  const auto pretty = Do("GET", std::string(kMaps) + "?pretty=true");
  EXPECT_EQ(pretty->json(), plain);
  EXPECT_THAT(pretty->body(),
              HasSubstr("{\n  \"apiVersion\": \"v1\",\n  \"kind\": \"ConfigMapList\""
                        ",\n  \"items\": [\n    {\n      \"metadata\": {"));
  const auto yaml = Do("GET", kMaps, nullptr, {{"accept", "application/yaml"}});
  const Result<Json> parsed = ParseYaml(yaml->body(), nullptr);
  ASSERT_TRUE(parsed.ok());
  EXPECT_EQ(*parsed, plain);
  const std::string none = "/api/v1/namespaces/none/configmaps";
  EXPECT_THAT(Do("GET", none, nullptr, {{"accept", "application/yaml"}})->body(),
              HasSubstr("items: []\n"));
  EXPECT_THAT(Do("GET", none + "?pretty=1")->body(), HasSubstr("\"items\": [],"));
}

}  // namespace
}  // namespace pintle::server::kube::testing
