// Drivers for storage, and devices that pods claim.
#include <gtest/gtest.h>

#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

TEST(CsiDrivers, AreCheckedAndPrinted) {
  ExpectDefaults("CSIDriver", R"({"spec":{}})", R"({"spec":{"attachRequired":true,
      "podInfoOnMount":false,"storageCapacity":false,"requiresRepublish":false,
      "preventPodSchedulingIfMissing":false,"seLinuxMount":false,"fsGroupPolicy":"ReadWriteOnceWithFSType",
      "volumeLifecycleModes":["Persistent"]}})");
  ExpectProblems(
      "CSIDriver", R"({"spec":{}})",
      {{"{}", {}},
       {R"({"spec":{"fsGroupPolicy":"Some"}})",
        {"spec.fsGroupPolicy: Unsupported value: \"Some\": supported values: \"File\", \"None\", "
         "\"ReadWriteOnceWithFSType\""}},
       {R"({"spec":{"tokenRequests":[{"audience":"a","expirationSeconds":5},{"audience":"a"}]}})",
        {"spec.tokenRequests[0].expirationSeconds: Invalid value: 5: may not specify a duration "
         "less than 10 minutes",
         "spec.tokenRequests[1].audience: Duplicate value: \"a\""}}});
  ExpectUpdateProblems("CSIDriver", R"({"spec":{}})",
                       {{R"({"spec":{"podInfoOnMount":true}})", {}},
                        {R"({"spec":{"attachRequired":false}})",
                         {"spec.attachedRequired: Invalid value: false: field is immutable"}}});
  EXPECT_EQ(
      CellsOf("CSIDriver", R"({"spec":{"tokenRequests":[{"audience":"a"},{"audience":"b"}]}})"),
      (Lines{"n", "true", "false", "false", "a,b", "false", "<none>", "5m"}));
}

TEST(CsiNodes, AreCheckedAndPrinted) {
  constexpr const char* kNode =
      R"({"spec":{"drivers":[{"name":"d.example.com","nodeID":"i","topologyKeys":["zone"]}]}})";
  ExpectProblems(
      "CSINode", kNode,
      {{"{}", {}},
       {R"({"spec":{"drivers":[{"name":"d"}]}})", {"spec.drivers[0].nodeID: Required value"}}});
  ExpectUpdateProblems(
      "CSINode", kNode,
      {{R"({"spec":{"drivers":[{"name":"d.example.com","nodeID":"i","topologyKeys":["zone"],
            "allocatable":{"count":3}}]}})",
        {}},
       {R"({"spec":{"drivers":[]}})", {}}});
  EXPECT_EQ(CellsOf("CSINode", kNode), (Lines{"n", "1", "5m"}));
}

TEST(CsiCapacities, AreCheckedAndPrinted) {
  constexpr const char* kCapacity = R"({"storageClassName":"fast","capacity":"10Gi"})";
  ExpectProblems("CSIStorageCapacity", kCapacity,
                 {{"{}", {}},
                  {R"({"capacity":"-1"})",
                   {"capacity: Invalid value: \"-1\": must be greater than or equal to 0"}}});
  ExpectUpdateProblems("CSIStorageCapacity", kCapacity,
                       {{R"({"capacity":"5Gi"})", {}},
                        {R"({"storageClassName":"slow"})",
                         {"storageClassName: Invalid value: \"slow\": field is immutable"}}});
  EXPECT_EQ(CellsOf("CSIStorageCapacity", kCapacity), (Lines{"n", "fast", "10Gi"}));
}

TEST(VolumeAttachments, AreCheckedAndPrinted) {
  constexpr const char* kAttachment = R"({"spec":{"attacher":"d.example.com","nodeName":"n1",
      "source":{"persistentVolumeName":"v"}}})";
  ExpectProblems("VolumeAttachment", kAttachment,
                 {{"{}", {}},
                  {R"({"spec":{"attacher":null}})", {"spec.attacher: Required value"}},
                  {R"({"spec":{"source":null}})",
                   {"spec.source: Required value: must specify exactly one of inlineVolumeSpec and "
                    "persistentVolumeName"}}});
  EXPECT_EQ(Created("VolumeAttachment", kAttachment)["status"],
            Json::parse(R"({"attached":false})"));
  EXPECT_EQ(CellsOf("VolumeAttachment", kAttachment),
            (Lines{"n", "d.example.com", "v", "n1", "false", "5m"}));
}

TEST(VolumeAttributesClasses, AreFixed) {
  constexpr const char* kClass = R"({"driverName":"d.example.com","parameters":{"iops":"100"}})";
  ExpectProblems("VolumeAttributesClass", kClass,
                 {{"{}", {}},
                  {R"({"parameters":null})",
                   {"parameters: Required value: must contain at least one key/value pair"}}});
  ExpectUpdateProblems("VolumeAttributesClass", kClass,
                       {{R"({"parameters":{"iops":"9"}})",
                         {"parameters: Forbidden: updates to parameters are forbidden."}}});
}

constexpr const char* kClaimOfGpu = R"({"spec":{"devices":{"requests":[
    {"name":"gpu","exactly":{"deviceClassName":"gpu.example.com"}}]}}})";

TEST(ResourceClaims, AreCheckedAndPrinted) {
  EXPECT_EQ(Created("ResourceClaim", kClaimOfGpu)["spec"]["devices"]["requests"][0]["exactly"],
            Json::parse(R"({"deviceClassName":"gpu.example.com","allocationMode":"ExactCount",
                            "count":1})"));
  ExpectProblems(
      "ResourceClaim", kClaimOfGpu,
      {{"{}", {}},
       {R"({"spec":{"devices":{"requests":[{"name":"a"}]}}})",
        {"spec.devices.requests[0]: Required value: exactly one of `exactly` or `firstAvailable` "
         "is required"}},
       {R"({"spec":{"devices":{"requests":[{"name":"a","exactly":{"deviceClassName":"c",
            "allocationMode":"All","count":2}}]}}})",
        {"spec.devices.requests[0].exactly.count: Invalid value: 2: must not be specified when "
         "allocationMode is 'All'"}},
       {R"({"spec":{"devices":{"constraints":[{"requests":["gpu","b"],"matchAttribute":"a/b"}]}}})",
        {"spec.devices.constraints[0].requests[1]: Invalid value: \"b\": must be the name of a "
         "request in the claim or the name of a request and a subrequest separated by '/'"}}});
  const Json old = Created("ResourceClaim", kClaimOfGpu);
  Json changed = old;
  changed["spec"]["devices"]["requests"][0]["name"] = "b";
  ASSERT_EQ(Problems("ResourceClaim", changed, &old).size(), 1U);
  EXPECT_TRUE(Problems("ResourceClaim", changed, &old)[0].ends_with("field is immutable"));
  EXPECT_EQ(CellsOf("ResourceClaim", "{}"), (Lines{"n", "pending", "5m"}));
  EXPECT_EQ(CellsOf("ResourceClaim",
                    R"({"status":{"allocation":{"devices":{}},"reservedFor":[{"name":"p"}]}})"),
            (Lines{"n", "allocated,reserved", "5m"}));
}

TEST(ResourceSlices, AreCheckedAndPrinted) {
  constexpr const char* kSlice = R"({"spec":{"driver":"d.example.com","nodeName":"n1",
      "pool":{"name":"n1","resourceSliceCount":1},
      "devices":[{"name":"gpu-0","attributes":{"model":{"string":"a"}}}]}})";
  ExpectProblems(
      "ResourceSlice", kSlice,
      {{"{}", {}},
       {R"({"spec":{"nodeName":null}})",
        {"spec: Required value: exactly one of `nodeName`, `nodeSelector`, `allNodes`, "
         "`perDeviceNodeSelection` is required"}},
       {R"({"spec":{"allNodes":true}})",
        {"spec: Invalid value: \"{`nodeName`, `allNodes`}\": exactly one of `nodeName`, "
         "`nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required, but multiple fields "
         "are set"}},
       {R"({"spec":{"pool":{"resourceSliceCount":0}}})",
        {"spec.pool.resourceSliceCount: Invalid value: 0: must be greater than zero"}}});
  EXPECT_EQ(CellsOf("ResourceSlice", kSlice), (Lines{"n", "n1", "d.example.com", "n1", "5m"}));
}

}  // namespace
}  // namespace pintle::model
