// make_archive DIRECTORY OBJECTS WRITES_PER_SECOND HOURS [unindexed]: the archive that a member
// would have written in the last hours. It prints the archiver's CPU time.
//
// The store has so many ConfigMaps of 4 kB, a hundred in each namespace. Nine writes in ten renew
// a Lease of 600 bytes, and the tenth edits a random ConfigMap. Beside those:
//
//   configmap/days -n ns-0, /app/days    written at the start, deleted two minutes before the end
//   configmap/hours -n ns-0, /app/hours  written 12 hours before the end, deleted likewise
//   configmap/gone -n ns-0, /app/gone    written at the start, deleted half-way
//   clusterrole/days, /hours, /gone      as the ConfigMap of that name
//   namespace/ns-1                       deleted with its ConfigMaps two minutes before the end
#include <array>
#include <cstdint>
#include <ctime>
#include <iostream>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "bench/micro/archived_member.h"
#include "server/archive/bucket/location.h"

namespace pintle::server::archive {
namespace {

constexpr int64_t kTicksPerMinute = 12;
constexpr int64_t kTicksPerHour = 60 * kTicksPerMinute;
constexpr int64_t kPerNamespace = 100;

class ArchiveMaker {
 public:
  ArchiveMaker(const std::string& directory, int64_t objects, int64_t rate, int64_t hours)
      : member_(OpenBucket({directory}).value(),
                absl::FromUnixSeconds(absl::ToUnixSeconds(absl::Now())) - absl::Hours(hours)),
        objects_(objects),
        rate_(rate),
        ticks_(hours * kTicksPerHour) {}

  void Run(bool is_indexed) {
    ArchiverOptions options{.min_bytes_between_bases = UINT64_MAX};
    if (!is_indexed) options.index.segments_per_run = SIZE_MAX;
    for (int64_t i = 0; i < objects_; ++i) {
      if (i % kPerNamespace == 0) PutNamespace(NamespaceOf(i));
      PutConfigMap(NamespaceOf(i), absl::StrCat("map-", i));
    }
    for (const char* name : {"days", "hours", "gone"}) PutNamed(name);
    member_.Start(options);
    member_.Tick();
    member_.Start(options);  // so that an indexer with endless runs never begins one
    std::clock_t used = 0;
    for (int64_t left = ticks_ - 1; left > 0; --left) {
      WriteTraffic();
      WriteEvents(left);
      used -= std::clock();
      member_.Tick();
      used += std::clock();
      if (left % (5 * kTicksPerMinute) == 0) member_.Compact();
    }
    std::cout << static_cast<double>(used) / CLOCKS_PER_SEC << " s of CPU time in the archiver\n";
  }

 private:
  static std::string NamespaceOf(int64_t object) {
    return absl::StrCat("ns-", object / kPerNamespace);
  }
  int64_t Below(int64_t limit) { return static_cast<int64_t>(random_() % limit); }

  void WriteTraffic() {
    for (int64_t i = 0; i < 5 * rate_; ++i) {
      if (Below(10) > 0) {
        const std::string key =
            absl::StrCat("/registry/leases/kube-node-lease/node-", Below(10 * rate_));
        member_.Apply({{key, Text(600)}}, "system:node");
      } else if (const int64_t object = Below(objects_);
                 member_.Has("/registry/namespaces/" + NamespaceOf(object))) {
        PutConfigMap(NamespaceOf(object), absl::StrCat("map-", object));
      }
    }
  }

  void WriteEvents(int64_t ticks_left) {
    if (ticks_left == ticks_ / 2) DeleteNamed("gone");
    if (ticks_left == 12 * kTicksPerHour) PutNamed("hours");
    if (ticks_left != 2 * kTicksPerMinute) return;
    DeleteNamed("days");
    DeleteNamed("hours");
    PutNamespace("ns-1", R"(,"deletionTimestamp":"2026-01-01T00:00:00Z")");
    for (int64_t i = kPerNamespace; i < 2 * kPerNamespace; ++i)
      member_.Apply({{absl::StrCat("/registry/configmaps/ns-1/map-", i)}},
                    "system:kube-controller-manager");
    member_.Apply({{"/registry/namespaces/ns-1"}}, "system:kube-controller-manager");
  }

  void PutNamed(const std::string& name) {
    PutConfigMap("ns-0", name);
    member_.Apply({{"/app/" + name, Text(100)}}, "alice");
    const std::string role = absl::StrCat(
        R"({"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole","metadata":{"name":")",
        name, R"(","uid":"role-)", name, R"("}})");
    member_.Apply({{"/registry/clusterroles/" + name, role}}, "alice");
  }

  void DeleteNamed(const std::string& name) {
    for (const char* prefix : {"/registry/configmaps/ns-0/", "/app/", "/registry/clusterroles/"})
      member_.Apply({{prefix + name}}, "bob");
  }

  void PutNamespace(const std::string& name, const std::string& metadata = "") {
    const std::string object =
        absl::StrCat(R"({"apiVersion":"v1","kind":"Namespace","metadata":{"name":")", name,
                     R"(","uid":")", name, "\"", metadata, "}}");
    member_.Apply({{"/registry/namespaces/" + name, object}}, "bob");
  }

  void PutConfigMap(const std::string& name_space, const std::string& name) {
    const std::string object = absl::StrCat(
        R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":")", name, R"(","namespace":")",
        name_space, R"(","uid":")", name, R"("},"data":{"text":")", Text(3850), "\"}}");
    member_.Apply({{absl::StrCat("/registry/configmaps/", name_space, "/", name), object}},
                  "alice");
  }

  // A fifth is random, so that it compresses about as well as objects do.
  std::string Text(size_t bytes) {
    std::string text;
    while (text.size() < bytes) {
      absl::StrAppend(&text, "{'name':'field", text.size() / 80,
                      "','kind':'Something','apiVersion':'v1','uid':'",
                      absl::Hex(random_(), absl::kZeroPad16), "'},");
    }
    return text;
  }

  ArchivedMember member_;
  const int64_t objects_;
  const int64_t rate_;
  const int64_t ticks_;
  std::mt19937_64 random_;
};

}  // namespace
}  // namespace pintle::server::archive

int main(int argc, char** argv) {
  std::array<int64_t, 3> numbers{};
  bool is_valid = argc == 5 || (argc == 6 && std::string(argv[5]) == "unindexed");
  for (size_t i = 0; i < numbers.size() && is_valid; ++i)
    is_valid = absl::SimpleAtoi(argv[i + 2], &numbers[i]) && numbers[i] > 0;
  if (!is_valid || numbers[0] < 2 * pintle::server::archive::kPerNamespace) {
    std::cerr << "usage: make_archive DIRECTORY OBJECTS WRITES_PER_SECOND HOURS [unindexed]\n"
                 "OBJECTS is at least 200.\n";
    return 2;
  }
  pintle::server::archive::ArchiveMaker(argv[1], numbers[0], numbers[1], numbers[2]).Run(argc == 5);
}
