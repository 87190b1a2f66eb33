// Selectors through the whole API server, on collections that are large enough for an index.
#include "object/model/codec/protobuf_objects.h"
#include "object/text.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SelectionTest : public FaceTest {
 protected:
  void StorePods(int count) {
    Must(200, "GET", "/readyz");
    std::vector<kv::Command> puts;
    for (int i = 0; i < count; ++i) {
      const std::string name = StrCat("p", 10'000 + i);
      Json pod = Pod(name, {{"group", StrCat("g", i % 1000)}});
      pod["metadata"]["namespace"] = "default";
      FindResource("", "v1", "pods")->set_defaults(pod);
      puts.emplace_back(
          kv::PutRequest{.key = "/registry/pods/default/" + name, .value = pod.dump()});
    }
    member_.loop.Apply(puts);
  }

  static std::vector<std::string> NamesIn(const Json& list) {
    std::vector<std::string> names;
    for (const Json& item : list["items"]) names.push_back(item["metadata"]["name"]);
    return names;
  }

  void Relabel(const std::string& name, const std::string& group) {
    Patch(200, StrCat(kPods, "/", name), "merge", {{"metadata", {{"labels", {{"group", group}}}}}});
  }
};

TEST_F(SelectionTest, PagesStayAtTheirRevision) {
  StorePods(3000);
  const std::string list = StrCat(kPods, "?labelSelector=group%3Dg7&limit=1");
  const Json first = Must(200, "GET", list);  // waits for the index
  EXPECT_THAT(NamesIn(first), ElementsAre("p10007"));
  Relabel("p11007", "other");
  Relabel("p10500", "g7");
  Must(200, "DELETE", StrCat(kPods, "/p12007"));
  const Json second =
      Must(200, "GET", list + "&continue=" + first["metadata"]["continue"].get<std::string>());
  EXPECT_THAT(NamesIn(second), ElementsAre("p11007"));
  const std::string last = list + "&continue=" + second["metadata"]["continue"].get<std::string>();
  EXPECT_THAT(NamesIn(Must(200, "GET", last)), ElementsAre("p12007"));
  EXPECT_THAT(NamesIn(Must(200, "GET", StrCat(kPods, "?labelSelector=group%3Dg7"))),
              ElementsAre("p10007", "p10500"));
  member_.loop.Compact(member_.loop.revision());
  EXPECT_NE(Must(410, "GET", last)["metadata"]["continue"], nullptr);
}

TEST_F(SelectionTest, AnUndecodableValueIsAnErrorAndNoDeletion) {
  const std::string key = "/registry/pods/default/p10007";
  for (const char* garbage : {"junk", "", "[]"}) {
    StorePods(50);
    const std::string watch = StrCat(kPods, "?watch=1&resourceVersion=", member_.loop.revision());
    const auto all = Watch(watch), selected = Watch(watch + "&labelSelector=group%3Dg7");
    member_.loop.Apply({kv::Command(kv::PutRequest{.key = key, .value = garbage})});
    executor_.Run();
    for (const auto& stream : {all, selected, Watch(StrCat(kPods, "?watch=1"))}) {
      const std::vector<Json> frames = stream->TakeFrames();
      ASSERT_FALSE(frames.empty());
      EXPECT_EQ(frames.back()["type"], "ERROR");
      EXPECT_TRUE(stream->finished());
    }
    for (const char* suffix : {"", "/p10007", "?labelSelector=group%3Dg7"})
      EXPECT_THAT(Must(500, "GET", StrCat(kPods, suffix))["message"], HasSubstr(key));
  }
}

TEST_F(SelectionTest, CachedProtobufItemsAreThoseOfTheListsRevision) {
  StorePods(3000);
  const auto check = [this](const std::string& options) {
    const std::string list = StrCat(kPods, "?labelSelector=group%3Dg7", options);
    const auto response =
        Do("GET", list, nullptr, {{"accept", "application/vnd.kubernetes.protobuf"}});
    const absl::StatusOr<Json> decoded = DecodeProtobuf(BuiltInSchema(), nullptr, response->body());
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    const Json expected = Must(200, "GET", list)["items"];
    ASSERT_EQ((*decoded)["items"].size(), expected.size());
    for (size_t i = 0; i < expected.size(); ++i) {
      for (const char* name : {"name", "resourceVersion", "labels"})
        EXPECT_EQ((*decoded)["items"][i]["metadata"][name], expected[i]["metadata"][name]);
    }
  };
  const std::string before =
      StrCat("&resourceVersionMatch=Exact&resourceVersion=", member_.loop.revision());
  check("");
  Patch(200, StrCat(kPods, "/p11007"), "merge", {{"metadata", {{"labels", {{"new", "x"}}}}}});
  Relabel("p10500", "g7");
  for (const std::string& options : {std::string(), before, std::string("&limit=2"), std::string()})
    check(options);
}

TEST_F(SelectionTest, FieldsThatOlderClientsSelectOn) {
  StorePods(50);
  Json pod = Pod("bound");
  pod["spec"]["nodeName"] = "n";
  Must(201, "POST", kPods, pod);
  EXPECT_THAT(NamesIn(Must(200, "GET", StrCat(kPods, "?fieldSelector=spec.host%3Dn"))),
              ElementsAre("bound"));
  const Json ips = Json::array({{{"ip", "10.0.0.2"}}});
  Patch(200, StrCat(kPods, "/bound/status"), "merge", {{"status", {{"podIPs", ips}}}});
  EXPECT_THAT(NamesIn(Must(200, "GET", StrCat(kPods, "?fieldSelector=status.podIP%3D10.0.0.2"))),
              ElementsAre("bound"));
  Must(200, "GET", "/api/v1/replicationcontrollers?fieldSelector=status.replicas%3D0");
}

TEST_F(SelectionTest, WatchesResumeFromBeforeTheIndexWasMade) {
  StorePods(6000);
  const std::string version = Version(Must(200, "GET", StrCat(kPods, "?limit=1")));
  Relabel("p10007", "other");
  Relabel("p10008", "g7");
  const auto resumed =
      Watch(StrCat(kPods, "?watch=1&labelSelector=group%3Dg7&resourceVersion=", version));
  const auto fresh = Watch(StrCat(kPods, "?watch=1&labelSelector=group%3Dg7"));
  std::vector<std::string> events;
  for (const Json& frame : resumed->TakeFrames())
    events.push_back(StrCat(frame["type"].get<std::string>(), " ",
                            frame["object"]["metadata"]["name"].get<std::string>()));
  EXPECT_THAT(events, ElementsAre("DELETED p10007", "ADDED p10008"));
  EXPECT_EQ(fresh->TakeFrames().size(), 6U);
}

TEST_F(SelectionTest, DeleteCollectionDeletesOnlyWhatIsSelected) {
  StorePods(2100);
  EXPECT_THAT(NamesIn(Must(200, "DELETE", StrCat(kPods, "?labelSelector=group%3Dg7"))),
              ElementsAre("p10007", "p11007", "p12007"));
  EXPECT_EQ(Must(200, "GET", StrCat(kPods, "?limit=1"))["metadata"]["remainingItemCount"], 2096);
}

TEST_F(SelectionTest, AnUnreadableObjectFailsTheListAsAScanDoes) {
  StorePods(2100);
  const std::string list = StrCat(kPods, "?labelSelector=group%3Dg7");
  Must(200, "GET", list);
  member_.loop.Put("/registry/pods/default/broken", "not an object");
  EXPECT_THAT(Must(500, "GET", list)["message"].get<std::string>(), HasSubstr("default/broken"));
  member_.loop.Delete("/registry/pods/default/broken");
  EXPECT_EQ(NamesIn(Must(200, "GET", list)).size(), 3U);
}

TEST_F(SelectionTest, CustomFieldsAreSelectedWithTheDefaultsOfTodaysSchema) {
  const std::string crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const std::string shirts = "/apis/example.com/v1/shirts";
  Must(201, "POST", crds, Json::parse(R"({"metadata":{"name":"shirts.example.com"},"spec":{
      "group":"example.com","scope":"Cluster","names":{"plural":"shirts","kind":"Shirt"},
      "versions":[{"name":"v1","served":true,"storage":true,
        "selectableFields":[{"jsonPath":".spec.color"}],
        "schema":{"openAPIV3Schema":{"type":"object","properties":{"spec":{"type":"object",
          "properties":{"color":{"type":"string"}}}}}}}]}})"));
  for (int i = 0; i < 40; ++i) {
    const Json spec = i == 5 ? Json::object() : Json{{"color", i == 9 ? "red" : "blue"}};
    Must(201, "POST", shirts, {{"metadata", {{"name", StrCat("s", i)}}}, {"spec", spec}});
  }
  const auto red = [&] {
    Must(200, "GET", shirts + "?fieldSelector=spec.color%3Dred");  // makes the index
    return NamesIn(Must(200, "GET", shirts + "?fieldSelector=spec.color%3Dred"));
  };
  EXPECT_THAT(red(), ElementsAre("s9"));
  Patch(200, crds + "/shirts.example.com", "json", Json::parse(R"([{"op":"add","value":"red",
      "path":"/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/color/default"}])"));
  EXPECT_THAT(red(), ElementsAre("s5", "s9"));
}

}  // namespace
}  // namespace pintle::server::kube::testing
