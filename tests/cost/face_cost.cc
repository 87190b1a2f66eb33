// What a request costs the façade, counted and not timed: the real KubeFace in one thread, over a
// member whose store is real and has no disk.
//
//   face_cost COUNT     creates so many pods
//
// cost_test.py runs it under callgrind, which counts the instructions of Measured().
#include <cstdio>
#include <string>
#include <string_view>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "tests/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

// What a Deployment's pod has.
constexpr std::string_view kPod =
    R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"web-$","labels":)"
    R"({"app":"web","pod-template-hash":"5d59d67564"}},"spec":{"automountServiceAccountToken":false,)"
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
  void TestBody() override {}

  void Create(int i) {
    std::string body(kPod);
    body.replace(body.find('$'), 1, absl::StrCat(i));
    const auto exchange = Begin("POST", kPods, std::move(body),
                                {{"content-type", "application/json"},
                                 {"accept", "application/json"},
                                 {"user-agent", "bench"}});
    executor_.Run();
    PINTLE_CHECK(exchange->status() == 201, exchange->body());
  }
};

}  // namespace
}  // namespace pintle::server::kube::testing

using pintle::server::kube::testing::Bench;

// A name that callgrind can be told.
extern "C" __attribute__((noinline)) void Measured(Bench& bench, int count) {
  for (int i = 0; i < count; ++i) bench.Create(i + 1);
}

int main(int argc, char** argv) {
  int count = 0;
  if (argc != 2 || !absl::SimpleAtoi(argv[1], &count) || count <= 0) {
    std::fputs("usage: face_cost COUNT\n", stderr);
    return 2;
  }
  Bench bench;
  bench.Create(0);
  Measured(bench, count);
  return 0;
}
