// A virtual cluster with a small quota, and writers that fill it.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "proto/etcd/rpc.pb.h"
#include "server/etcd/kubernetes/kind_filter.h"
#include "server/replica/space_report.h"
#include "tests/unit/server/replica/virtual_cluster.h"

namespace pintle::server::replica {

class FillingCluster : public testing::Test {
 protected:
  static constexpr int64_t kQuota = 400'000;
  static constexpr size_t kPercent = kQuota / 100;
  using Outcome = std::shared_ptr<std::optional<absl::Status>>;

  void Start(const std::function<void(MemberOptions&)>& configure = [](MemberOptions&) {}) {
    for (size_t place = 0; place < 3; ++place) {
      cluster_.member(place).Configure([configure](MemberOptions& options) {
        options.quota_bytes = kQuota;
        etcd::ApplyKubernetesSpacePolicy(options);
        options.content_check_interval = absl::InfiniteDuration();
        configure(options);
      });
    }
    RestartAll();
  }
  void RestartAll() {
    for (size_t place = 0; place < 3; ++place) {
      cluster_.Crash(place);
      cluster_.member(place).Start();
    }
    cluster_.RunUntilLeader();
    cluster_.RunFor(absl::Seconds(2));
  }
  void AddKubernetes(const std::string& root = "/registry") {
    for (const char* name : {"default", "kube-system"})
      ASSERT_TRUE(Put(root + "/namespaces/" + name, 10).ok());
    cluster_.RunFor(absl::Seconds(1));
  }

  Outcome Send(RequestKind kind, const google::protobuf::MessageLite& request, size_t place) {
    auto outcome = std::make_shared<std::optional<absl::Status>>();
    cluster_.member(place).Propose(kind, request.SerializeAsString(),
                                   [outcome](const auto& applied) { *outcome = applied.status(); });
    return outcome;
  }
  absl::Status Await(const Outcome& outcome) {
    cluster_.Run(0);
    cluster_.Run(0);  // the first has only collected the messages
    for (int i = 0; i < 50 && !outcome->has_value(); ++i) cluster_.Run(1);
    return outcome->value_or(absl::UnknownError("no response"));
  }
  Outcome SendPut(const std::string& key, const std::string& value, size_t place) {
    etcdserverpb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    return Send(RequestKind::kPut, request, place);
  }
  // Each write goes to the next member.
  absl::Status Put(const std::string& key, const std::string& value) {
    return Await(SendPut(key, value, ++writes_ % 3));
  }
  absl::Status Put(const std::string& key, size_t bytes) {
    return Put(key, std::string(bytes, 'v'));
  }
  absl::Status Create(const std::string& prefix, size_t bytes = kPercent / 4) {
    return Put(prefix + std::to_string(writes_), bytes);
  }
  absl::Status CreateUntilRejected(const std::string& prefix) {
    absl::Status status;
    while (status.ok()) status = Create(prefix);
    return status;
  }
  void FillTo(int percent, const std::string& prefix) {
    while (percent_used() < percent) ASSERT_TRUE(Create(prefix).ok()) << percent_used();
  }
  void DeleteAll(const std::string& prefix) {
    etcdserverpb::DeleteRangeRequest request;
    request.set_key(prefix);
    request.set_range_end(prefix + "\xff");
    ASSERT_TRUE(Await(Send(RequestKind::kDeleteRange, request, 0)).ok());
  }
  void CompactAll() {
    ASSERT_TRUE(Put("last", 1).ok());
    etcdserverpb::CompactionRequest request;
    request.set_revision(view()->revision());
    ASSERT_TRUE(Await(Send(RequestKind::kCompaction, request, 0)).ok());
    cluster_.RunFor(absl::Seconds(1));
  }

  std::shared_ptr<const kv::ReadView> view() { return cluster_.member(0).store().view(); }
  int64_t size_bytes() { return cluster_.member(0).store().size_bytes(); }
  int64_t percent_used() { return 100 * size_bytes() / kQuota; }
  SpaceReport report(size_t place = 0) { return cluster_.member(place).whole().space_report(); }

  VirtualCluster cluster_{1};
  size_t writes_ = 0;
};

}  // namespace pintle::server::replica
