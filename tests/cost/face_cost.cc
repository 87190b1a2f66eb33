// What a request costs the façade, counted and not timed: the real KubeFace in one thread, over a
// member whose store is real and has no disk.
//
//   face_cost OPERATION COUNT PODS   runs the operation COUNT times among PODS pods, 10 to a node
//   and
//                                    to a label; OPERATION is create, list-node, list-label or
//                                    status
//
// cost_test.py runs it under callgrind, which counts the instructions of Measured().
#include <cstdio>
#include <string>
#include <string_view>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

// What a Deployment's pod has.
constexpr std::string_view kPod =
    R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"web-$","labels":)"
    R"({"app":"web","group":"g#","pod-template-hash":"5d59d67564"}},"spec":{"nodeName":"n#",)"
    R"("automountServiceAccountToken":false,)"
    R"("containers":[{"name":"web","image":"nginx:1.25","ports":[{"containerPort":80}],)"
    R"("resources":{"requests":{"cpu":"100m","memory":"64Mi"},"limits":{"memory":"128Mi"}},)"
    R"("env":[{"name":"SETTING_0","value":"value-0"},{"name":"SETTING_1","value":"value-1"},)"
    R"({"name":"SETTING_2","value":"value-2"},{"name":"SETTING_3","value":"value-3"},)"
    R"({"name":"SETTING_4","value":"value-4"},{"name":"SETTING_5","value":"value-5"},)"
    R"({"name":"SETTING_6","value":"value-6"},{"name":"SETTING_7","value":"value-7"}],)"
    R"("readinessProbe":{"httpGet":{"path":"/healthz","port":80}}}]}})";

class Bench final : public FaceTest {
 public:
  Bench() { SetUp(); }
  ~Bench() override { TearDown(); }
  void TestBody() override {}

  void Create(int i) {
    std::string body(kPod);
    body.replace(body.find('$'), 1, absl::StrCat(i));
    for (size_t at; (at = body.find('#')) != std::string::npos;)
      body.replace(at, 1, absl::StrCat(i / kPodsPerNode));
    Request(201, "POST", kPods, std::move(body));
  }

  void List(std::string_view selector, int i) {
    Request(200, "GET", absl::StrCat(kPods, "?", std::string(selector), i % kBusyNodes));
  }

  void PatchStatus(int i) {
    Request(200, "PATCH", absl::StrCat(kPods, "/web-", i % (kBusyNodes * kPodsPerNode), "/status"),
            absl::StrCat(R"({"status":{"message":"m)", i, R"("}})"),
            "application/strategic-merge-patch+json");
  }

  void WatchEveryNode(int pods) {
    const std::string version = Version(Must(200, "GET", absl::StrCat(kPods, "?limit=1")));
    for (int i = 0; i < pods / kPodsPerNode; ++i)
      Watch(absl::StrCat(kPods, "?watch=1&resourceVersion=", version,
                         "&fieldSelector=spec.nodeName%3Dn", i));
  }

  void Run(std::string_view operation, int i, int pods) {
    if (operation == "create") return Create(pods + i);
    if (operation == "list-node") return List("fieldSelector=spec.nodeName%3Dn", i);
    if (operation == "list-label") return List("labelSelector=app%3Dweb,group%3Dg", i);
    PINTLE_CHECK(operation == "status", "unknown operation");
    PatchStatus(i);
  }

 private:
  static constexpr int kPodsPerNode = 10;
  static constexpr int kBusyNodes = 10;

  void Request(int status, const std::string& method, const std::string& target,
               std::string body = "", const char* content_type = "application/json") {
    const auto exchange = Begin(
        method, target, std::move(body),
        {{"content-type", content_type}, {"accept", "application/json"}, {"user-agent", "bench"}});
    executor_.Run();
    PINTLE_CHECK(exchange->status() == status, exchange->body());
  }
};

}  // namespace
}  // namespace pintle::server::kube::testing

using pintle::server::kube::testing::Bench;

// A name that callgrind can be told.
extern "C" __attribute__((noinline)) void Measured(Bench& bench, std::string_view operation,
                                                   int count, int pods) {
  for (int i = 1; i <= count; ++i) bench.Run(operation, i, pods);
}

int main(int argc, char** argv) {
  int count = 0, pods = 0;
  if (argc != 4 || !absl::SimpleAtoi(argv[2], &count) || !absl::SimpleAtoi(argv[3], &pods)) {
    std::fputs("usage: face_cost OPERATION COUNT PODS\n", stderr);
    return 2;
  }
  const std::string_view operation = argv[1];
  Bench bench;
  for (int i = 0; i < pods; ++i) bench.Create(i);
  if (operation == "status") bench.WatchEveryNode(pods);
  // The first builds the index, and the second sorts it by the selected values.
  bench.Run(operation, 0, pods);
  if (operation != "create") bench.Run(operation, 0, pods);
  Measured(bench, operation, count, pods);
  return 0;
}
