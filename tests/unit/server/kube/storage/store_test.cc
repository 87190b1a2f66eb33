#include "server/kube/storage/store.h"

#include <gtest/gtest.h>

#include "kv/errors.h"
#include "proto/etcd/rpc.pb.h"
#include "server/kube/storage/encryption/encryption.h"
#include "server/kube/storage/stored_form.h"
#include "tests/unit/server/etcd/fakes.h"

namespace pintle::server::kube {
namespace {

std::string ValueInView(const StoreView& view, const std::string& key) {
  return std::string(ReadPair(view, key)->value);
}

TEST(KubeStore, EncodesATransactionAsProtobufDoes) {
  for (const size_t size : {0, 1, 120, 127, 128, 16384}) {
    StoreTxn txn{.guards = {{"a", 0}}, .puts = {}, .deletes = {"b"}};
    etcdserverpb::TxnRequest expected;
    etcdserverpb::Compare& compare = *expected.add_compare();
    compare.set_target(etcdserverpb::Compare::MOD);
    compare.set_key("a");
    compare.set_mod_revision(0);
    for (const int64_t lease : {0, 7, -1}) {
      txn.puts.push_back({"a", std::string(size, 'v'), kv::LeaseId(lease)});
      etcdserverpb::PutRequest& put = *expected.add_success()->mutable_request_put();
      put.set_key("a");
      put.set_value(std::string(size, 'v'));
      put.set_lease(lease);
    }
    expected.add_success()->mutable_request_delete_range()->set_key("b");
    EXPECT_EQ(EncodeTxn(txn), expected.SerializeAsString()) << size;
  }
}

TEST(KubeStore, ReadsThePastDecryptedUntilItIsCompacted) {
  etcd::testing::FakeMember member;
  Store store(member,
              std::make_shared<Encryption>(*EncryptionRules::Parse(
                  "{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, "
                  "resources: [{resources: [secrets], providers: [{aesgcm: {keys: [{name: k, "
                  "secret: cGludGxlIHRlc3Qga2V5OiBub3QgZm9yIGFueSB1c2U=}]}}]}]}")));
  const std::string key = "/registry/secrets/default/s";
  std::vector<int64_t> revisions;
  for (const char* value : {R"({"v":1})", R"({"v":2})"}) {
    store.Commit(
        {.guards = {}, .puts = {{key, value, kv::LeaseId()}}, .deletes = {}},
        [&](const absl::StatusOr<Committed>& done) { revisions.push_back(done->revision); });
  }
  ASSERT_EQ(revisions.size(), 2);
  EXPECT_TRUE(IsSealed(ValueInView(StoreView(member.view(), nullptr), key)));
  EXPECT_EQ(ValueInView(store.view(), key), R"({"v":2})");
  EXPECT_EQ(ValueInView(store.view().At(revisions[0]), key), R"({"v":1})");
  store.Compact(revisions[1], [](const absl::Status& status) { EXPECT_TRUE(status.ok()); });
  EXPECT_TRUE(kv::IsCompacted(store.view().At(revisions[0]).Range({.range = {key, ""}}).status()));
}

TEST(StoreOwner, ExpectsAStoppedKubeApiServerBackOnlyAfterTheMembersStart) {
  etcd::testing::FakeMember member;
  const auto leaves_upkeep = [&](absl::Duration uptime) {
    return StoreOwner(/*is_api_implied=*/true, base::MonotonicNow() - uptime)
        .LeavesUpkeep(StoreView(member.view(), nullptr));
  };
  const std::string endpoints = "/registry/services/endpoints/default/kubernetes";
  member.loop.Put(endpoints, std::string("k8s\0", 4));
  member.loop.Put("/registry/clusterrolebindings/pintle:a", "{}");
  EXPECT_FALSE(leaves_upkeep(absl::ZeroDuration())) << "the members have taken the store over";
  member.loop.Put(endpoints, std::string("k8s\0", 4));
  EXPECT_TRUE(leaves_upkeep(absl::ZeroDuration()));
  EXPECT_FALSE(leaves_upkeep(StoreOwner::kKubeApiServerStartTime));
}

}  // namespace
}  // namespace pintle::server::kube
