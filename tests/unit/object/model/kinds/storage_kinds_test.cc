// Persistent volumes, claims for them, and storage classes.
#include <gtest/gtest.h>

#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

constexpr const char* kClaim = R"({"spec":{"accessModes":["ReadWriteOnce"],
    "resources":{"requests":{"storage":"1Gi"}}}})";

TEST(Claims, GetModeAndPhase) {
  ExpectDefaults("PersistentVolumeClaim", kClaim,
                 R"({"spec":{"volumeMode":"Filesystem"},"status":{"phase":"Pending"}})");
}

TEST(Claims, HaveOneDataSourceUnderTwoNames) {
  const auto source = [](const char* spec) {
    const Json claim = Created("PersistentVolumeClaim", R"({"spec":)" + std::string(spec) + "}");
    return Json::array(
        {claim["spec"].value("dataSource", Json()), claim["spec"].value("dataSourceRef", Json())});
  };
  const Json clone = {{"kind", "PersistentVolumeClaim"}, {"name", "a"}};
  const Json other = {{"apiGroup", "g"}, {"kind", "K"}, {"name", "a"}};
  EXPECT_EQ(source(R"({"dataSource":{"kind":"PersistentVolumeClaim","name":"a"}})"),
            Json::array({clone, clone}));
  EXPECT_EQ(source(R"({"dataSourceRef":{"apiGroup":"g","kind":"K","name":"a"}})"),
            Json::array({other, other}));
  EXPECT_EQ(source(R"({"dataSource":{"apiGroup":"g","kind":"K","name":"a"}})"),
            Json::array({nullptr, nullptr}));
}

TEST(Claims, AreChecked) {
  ExpectProblems(
      "PersistentVolumeClaim", kClaim,
      {{"{}", {}},
       {R"({"spec":null})",
        {"spec.accessModes: Required value: at least 1 access mode is required",
         "spec.resources[storage]: Required value"}},
       {R"({"spec":{"accessModes":["Sometimes"]}})",
        {"spec.accessModes: Unsupported value: \"Sometimes\": supported values: \"ReadOnlyMany\", "
         "\"ReadWriteMany\", \"ReadWriteOnce\", \"ReadWriteOncePod\""}},
       {R"({"spec":{"resources":{"requests":{"storage":"0"}}}})",
        {"spec.resources[storage]: Invalid value: \"0\": must be greater than zero"}},
       {R"({"spec":{"dataSourceRef":{"kind":"K","name":"a"}}})",
        {"spec.dataSource: Invalid value: \"K\": must be 'PersistentVolumeClaim' when referencing "
         "the default apiGroup",
         "spec.dataSourceRef: Invalid value: \"K\": must be 'PersistentVolumeClaim' when "
         "referencing the default apiGroup"}}});
}

TEST(Claims, AreFixedButForBindingAndGrowth) {
  const std::string fixed =
      "spec: Forbidden: spec is immutable after creation except resources.requests and "
      "volumeAttributesClassName for bound claims";
  ExpectUpdateProblems(
      "PersistentVolumeClaim", kClaim,
      {{R"({"metadata":{"labels":{"a":"b"}}})", {}},
       {R"({"spec":{"volumeName":"v"}})", {}},
       {R"({"spec":{"storageClassName":"fast"}})", {}},
       {R"({"spec":{"accessModes":["ReadWriteMany"]}})", {fixed}},
       {R"({"spec":{"resources":{"requests":{"storage":"2Gi"}}}})", {fixed}},
       {R"({"spec":{"resources":{"requests":{"storage":"2Gi"}}},"status":{"phase":"Bound"}})",
        {}}});
  Json old = Created("PersistentVolumeClaim", kClaim);
  old["status"] = {{"phase", "Bound"}, {"capacity", {{"storage", "1Gi"}}}};
  Json smaller = old;
  smaller["spec"]["resources"]["requests"]["storage"] = "1Mi";
  EXPECT_EQ(Problems("PersistentVolumeClaim", smaller, &old),
            Lines{"spec.resources.requests.storage: Forbidden: field can not be less than "
                  "status.capacity"});
}

TEST(Claims, PrintWhatTheyAreBoundTo) {
  EXPECT_EQ(CellsOf("PersistentVolumeClaim", R"({"spec":{"storageClassName":"fast",
                       "volumeMode":"Filesystem"},"status":{"phase":"Pending"}})"),
            (Lines{"n", "Pending", "", "", "", "fast", "<unset>", "5m", "Filesystem"}));
  EXPECT_EQ(
      CellsOf("PersistentVolumeClaim", R"({"spec":{"volumeName":"v"},"status":{"phase":"Bound",
                       "capacity":{"storage":"1Gi"},"accessModes":["ReadWriteMany","ReadWriteOnce"]}})"),
      (Lines{"n", "Bound", "v", "1Gi", "RWO,RWX", "", "<unset>", "5m", "<unset>"}));
}

constexpr const char* kVolume = R"({"spec":{"accessModes":["ReadWriteOnce"],
    "capacity":{"storage":"1Gi"},"hostPath":{"path":"/data"}}})";

TEST(PersistentVolumes, AreFilledInAndChecked) {
  ExpectDefaults("PersistentVolume", R"({"spec":{"accessModes":["ReadWriteOnce"]}})",
                 R"({"spec":{"persistentVolumeReclaimPolicy":"Retain","volumeMode":"Filesystem"},
                     "status":{"phase":"Pending"}})");
  ExpectProblems(
      "PersistentVolume", kVolume,
      {{"{}", {}},
       {R"({"spec":{"hostPath":null}})", {"spec: Required value: must specify a volume type"}},
       {R"({"spec":{"nfs":{"server":"s","path":"/"}}})",
        {"spec.nfs: Forbidden: may not specify more than 1 volume type"}},
       {R"({"spec":{"hostPath":null,"csi":{"driver":"d"}}})",
        {"spec.csi.volumeHandle: Required value"}},
       {R"({"spec":{"hostPath":null,"local":{"path":"/d"}}})",
        {"spec.nodeAffinity: Required value: Local volume requires node affinity"}},
       {R"({"spec":{"capacity":null,"accessModes":null}})",
        {"spec.accessModes: Required value", "spec.capacity: Required value",
         "spec.capacity: Unsupported value: {}: supported values: \"storage\""}},
       {R"({"spec":{"persistentVolumeReclaimPolicy":"Recycle","hostPath":{"path":"/"}}})",
        {"spec.persistentVolumeReclaimPolicy: Forbidden: may not be 'recycle' for a hostPath mount "
         "of '/'"}}});
  ExpectUpdateProblems(
      "PersistentVolume", kVolume,
      {{R"({"spec":{"capacity":{"storage":"2Gi"},"persistentVolumeReclaimPolicy":"Delete"}})", {}},
       {R"({"spec":{"hostPath":{"path":"/other"}}})",
        {"spec.persistentvolumesource: Forbidden: spec.persistentvolumesource is immutable after "
         "creation"}}});
}

TEST(PersistentVolumes, PrintTheirClaim) {
  EXPECT_EQ(
      CellsOf("PersistentVolume", R"({"spec":{"accessModes":["ReadWriteOnce"],
                       "capacity":{"storage":"1Gi"},"persistentVolumeReclaimPolicy":"Retain",
                       "claimRef":{"namespace":"a","name":"c"},"storageClassName":"fast"},
                       "status":{"phase":"Bound"}})"),
      (Lines{"n", "1Gi", "RWO", "Retain", "Bound", "a/c", "fast", "<unset>", "", "5m", "<unset>"}));
}

TEST(StorageClasses, AreFilledInCheckedAndPrinted) {
  constexpr const char* kClass = R"({"provisioner":"kubernetes.io/no-provisioner"})";
  ExpectDefaults("StorageClass", kClass,
                 R"({"reclaimPolicy":"Delete","volumeBindingMode":"Immediate"})");
  ExpectProblems("StorageClass", kClass,
                 {{"{}", {}},
                  {R"({"provisioner":null})", {"provisioner: Required value"}},
                  {R"({"reclaimPolicy":"Recycle"})",
                   {"reclaimPolicy: Unsupported value: \"Recycle\": supported values: \"Delete\", "
                    "\"Retain\""}}});
  ExpectUpdateProblems(
      "StorageClass", kClass,
      {{R"({"allowVolumeExpansion":true})", {}},
       {R"({"parameters":{"a":"b"},"volumeBindingMode":"WaitForFirstConsumer"})",
        {R"(parameters: Invalid value: {"a":"b"}: field is immutable)",
         "volumeBindingMode: Invalid value: \"WaitForFirstConsumer\": field is immutable"}}});
  EXPECT_EQ(CellsOf("StorageClass", R"({"metadata":{"annotations":{
                       "storageclass.kubernetes.io/is-default-class":"true"}},"provisioner":"p",
                       "reclaimPolicy":"Delete","volumeBindingMode":"Immediate"})"),
            (Lines{"n (default)", "p", "Delete", "Immediate", "false", "5m"}));
}

}  // namespace
}  // namespace pintle::model
