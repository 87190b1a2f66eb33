// Kinds that are served in several versions: what one writes, the others read.
#include <gtest/gtest.h>

#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

const Resource& RowAt(const char* group, const char* version, const char* plural) {
  const Resource* row = FindResource(group, version, plural);
  if (row != nullptr) return *row;
  ADD_FAILURE() << "no " << plural << " in " << group << "/" << version;
  return AllResources().front();
}

// The stored form of what was sent in that version, with defaults.
Json StoredFrom(const Resource& row, const char* sent) {
  Json object = Json::parse(sent);
  const absl::Status status = DecodeObject(*BuiltInSchema().Find(row.definition), object, nullptr);
  EXPECT_TRUE(status.ok()) << std::string(status.message());
  row.set_defaults(object);
  if (row.to_stored != nullptr) row.to_stored(object);
  return object;
}

Json ReadAs(const Resource& row, Json stored) {
  if (row.from_stored != nullptr) row.from_stored(stored);
  return stored;
}

TEST(Versions, ShareObjectsAndNameTheStoredForm) {
  const struct {
    const char* group;
    const char* version;
    const char* plural;
    const char* stored;
  } kCases[] = {{"autoscaling", "v1", "horizontalpodautoscalers", "autoscaling/v2"},
                {"autoscaling", "v2beta2", "horizontalpodautoscalers", "autoscaling/v2"},
                {"batch", "v1beta1", "cronjobs", "batch/v1"},
                {"discovery.k8s.io", "v1beta1", "endpointslices", "discovery.k8s.io/v1"},
                {"events.k8s.io", "v1", "events", "v1"},
                {"policy", "v1beta1", "poddisruptionbudgets", "policy/v1"},
                {"storage.k8s.io", "v1beta1", "csistoragecapacities", "storage.k8s.io/v1"}};
  for (const auto& test : kCases) {
    const Resource& row = RowAt(test.group, test.version, test.plural);
    EXPECT_EQ(row.stored_api_version, test.stored) << test.plural;
    EXPECT_EQ(row.storage_prefix, Row(row.kind).storage_prefix);
    EXPECT_EQ(Row(row.kind).group_version(), test.stored) << "the newest comes first";
  }
}

TEST(Autoscalers, HaveOneTargetInVersion1AndTheRestInAnnotations) {
  const Resource& row = RowAt("autoscaling", "v1", "horizontalpodautoscalers");
  const Json plain = StoredFrom(row, R"({"spec":{"maxReplicas":4,
      "scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"d"}}})");
  EXPECT_EQ(plain["spec"]["metrics"], Json::parse(R"([{"type":"Resource","resource":{"name":"cpu",
      "target":{"type":"Utilization","averageUtilization":80}}}])"));
  EXPECT_EQ(ReadAs(row, plain)["spec"], Json::parse(R"({"maxReplicas":4,"minReplicas":1,
      "targetCPUUtilizationPercentage":80,"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"d"}})"));

  const Json rich = Json::parse(R"({"metadata":{"name":"n"},"spec":{"maxReplicas":4,"minReplicas":1,
      "behavior":{"scaleDown":{"policies":[{"type":"Pods","value":1,"periodSeconds":15}]}},
      "metrics":[{"type":"Pods","pods":{"metric":{"name":"hits"},
          "target":{"type":"AverageValue","averageValue":"10"}}},
        {"type":"Object","object":{"describedObject":{"kind":"Service","name":"s"},
          "metric":{"name":"hits"},"target":{"type":"Value","value":"2k"}}},
        {"type":"Resource","resource":{"name":"cpu",
          "target":{"type":"Utilization","averageUtilization":50}}}]},
      "status":{"currentReplicas":2,"desiredReplicas":3,
        "conditions":[{"type":"AbleToScale","status":"True"}],
        "currentMetrics":[{"type":"Resource","resource":{"name":"cpu",
          "current":{"averageUtilization":40,"averageValue":"200m"}}}]}})");
  const Json old = ReadAs(row, rich);
  EXPECT_EQ(old["spec"]["targetCPUUtilizationPercentage"], 50);
  EXPECT_EQ(old["status"], Json::parse(R"({"currentReplicas":2,"desiredReplicas":3,
      "currentCPUUtilizationPercentage":40})"));
  const Json& annotations = old["metadata"]["annotations"];
  EXPECT_EQ(Json::parse(annotations["autoscaling.alpha.kubernetes.io/metrics"].get<std::string>()),
            Json::parse(R"([{"type":"Pods","pods":{"metricName":"hits","targetAverageValue":"10"}},
                {"type":"Object","object":{"target":{"kind":"Service","name":"s"},
                 "metricName":"hits","targetValue":"2k"}}])"));
  EXPECT_EQ(Json::parse(annotations["autoscaling.alpha.kubernetes.io/behavior"].get<std::string>()),
            Json::parse(R"({"ScaleDown":{"Policies":[{"Type":"Pods","Value":1,
                "PeriodSeconds":15}]}})"));
  Json back = old;
  row.to_stored(back);
  EXPECT_EQ(back, rich);
}

TEST(Autoscalers, SurviveAnnotationsThatAreNoMetrics) {
  const Resource& row = RowAt("autoscaling", "v1", "horizontalpodautoscalers");
  const Json stored = StoredFrom(row, R"({"metadata":{"annotations":{
      "autoscaling.alpha.kubernetes.io/metrics":"{nonsense","a":"b"}},"spec":{"maxReplicas":4,
      "targetCPUUtilizationPercentage":60}})");
  EXPECT_EQ(stored["metadata"]["annotations"], Json::parse(R"({"a":"b"})"));
  EXPECT_EQ(stored["spec"]["metrics"].size(), 1U);
}

TEST(DisruptionBudgets, MeanNothingByAnEmptySelectorInV1beta1) {
  const Resource& row = RowAt("policy", "v1beta1", "poddisruptionbudgets");
  const Json nothing = StoredFrom(row, R"({"spec":{"minAvailable":1,"selector":{}}})");
  EXPECT_EQ(nothing["spec"]["selector"]["matchExpressions"][0]["operator"], "Exists");
  EXPECT_EQ(ReadAs(row, nothing)["spec"]["selector"], Json::object());
  const Json all = Json::parse(R"({"spec":{"selector":{}}})");
  const Json read = ReadAs(row, all);
  EXPECT_EQ(read["spec"]["selector"]["matchExpressions"][0]["operator"], "DoesNotExist");
  Json back = read;
  row.to_stored(back);
  EXPECT_EQ(back, all);
  const char* labels = R"({"spec":{"selector":{"matchLabels":{"a":"b"}}}})";
  EXPECT_EQ(ReadAs(row, Json::parse(labels)), Json::parse(labels));
}

TEST(EndpointSlices, HaveNodeAndZoneAmongTheTopologyInV1beta1) {
  const Resource& row = RowAt("discovery.k8s.io", "v1beta1", "endpointslices");
  const Json stored = StoredFrom(row, R"({"addressType":"IPv4","endpoints":[
      {"addresses":["1.1.1.1"],"nodeName":"n1","topology":{"kubernetes.io/hostname":"n1",
       "topology.kubernetes.io/zone":"z","disk":"ssd"}}]})");
  const Json expected = Json::parse(R"({"addresses":["1.1.1.1"],"nodeName":"n1","zone":"z",
      "conditions":{},"deprecatedTopology":{"disk":"ssd"}})");
  EXPECT_EQ(stored["endpoints"][0], expected);
  const Json read = ReadAs(row, stored);
  EXPECT_EQ(read["endpoints"][0]["topology"], Json::parse(R"({"kubernetes.io/hostname":"n1",
      "topology.kubernetes.io/zone":"z","disk":"ssd"})"));
  EXPECT_FALSE(read["endpoints"][0].contains("zone"));
}

constexpr const char* kNewEvent = R"({"metadata":{"name":"e","namespace":"default"},
    "eventTime":"2023-11-14T22:13:10.000000Z","type":"Normal","reason":"Scheduled",
    "action":"Binding","note":"done","reportingController":"default-scheduler",
    "reportingInstance":"s-1","regarding":{"kind":"Pod","namespace":"default","name":"p"}})";

TEST(Events, HaveOtherNamesInTheirOwnGroup) {
  const Resource& row = RowAt("events.k8s.io", "v1", "events");
  const Json stored = StoredFrom(row, kNewEvent);
  EXPECT_EQ(stored["involvedObject"]["name"], "p");
  EXPECT_EQ(stored["message"], "done");
  EXPECT_EQ(stored["reportingComponent"], "default-scheduler");
  const Json read = ReadAs(row, stored);
  EXPECT_EQ(read["regarding"]["name"], "p");
  EXPECT_FALSE(read.contains("involvedObject"));
  EXPECT_EQ(row.row(read)[3], "pod/p");
  for (const FieldLabel& label : row.field_labels) {
    EXPECT_FALSE(label.path.starts_with("involvedObject")) << label.path;
    if (label.path != "regarding.name") continue;
    EXPECT_EQ(label.value(read), "p");
  }
}

Lines EventProblems(const Json& event, const Json* old = nullptr) {
  FieldErrors errors;
  RowAt("events.k8s.io", "v1", "events").validate(event, old, errors);
  Lines lines;
  for (const FieldError& error : errors) lines.push_back(error.field + ": " + error.message);
  return lines;
}

TEST(Events, AreStricterInTheirOwnGroup) {
  const Json event = Json::parse(kNewEvent);
  EXPECT_EQ(EventProblems(event), Lines{});
  Json old_style = event;
  old_style["deprecatedCount"] = 3;
  old_style["type"] = "Odd";
  EXPECT_EQ(EventProblems(old_style), (Lines{"type: Invalid value: \"\": has invalid value: Odd",
                                             "count: Invalid value: \"\": needs to be unset"}));
  Json series = event;
  series["series"] = {{"count", 2}, {"lastObservedTime", "2023-11-14T22:13:20.000000Z"}};
  EXPECT_EQ(EventProblems(series, &event), Lines{});
  Json renamed = event;
  renamed["note"] = "again";
  EXPECT_EQ(EventProblems(renamed, &event),
            Lines{"message: Invalid value: \"again\": field is immutable"});
}

}  // namespace
}  // namespace pintle::model
