#include "server/convert/takeover/v2_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "base/byte_codec.h"
#include "kv/auth_types.h"
#include "server/convert/takeover/etcd_rules.h"

namespace pintle::server::takeover {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

struct V2Call {
  std::string method, key, value, previous_value;
  uint64_t previous_index = 0;
  std::optional<bool> must_exist;
  bool is_directory = false;
  uint64_t second = 0;  // of the expiry or, for SYNC, of the leader's clock
};

std::vector<std::string> KeysAfter(const std::vector<V2Call>& calls) {
  V2Keys keys("");
  for (const V2Call& call : calls) {
    std::string entry;
    base::AppendVarintField(entry, 1, 1);
    base::AppendBytesField(entry, 2, call.method);
    if (!call.key.empty()) base::AppendBytesField(entry, 3, "/1/" + call.key);
    base::AppendBytesField(entry, 4, call.value);
    base::AppendVarintField(entry, 5, call.is_directory ? 1 : 0);
    base::AppendBytesField(entry, 6, call.previous_value);
    base::AppendVarintField(entry, 7, call.previous_index);
    if (call.must_exist) entry += {8 << 3, *call.must_exist ? '\1' : '\0'};
    base::AppendVarintField(entry, call.method == "SYNC" ? 15 : 9, call.second * 1'000'000'000);
    keys.Apply(entry);
  }
  return keys.At(absl::FromUnixSeconds(100));
}

TEST(V2Keys, ARequestThatEtcdRefusesHidesNoKey) {
  const V2Call put{.method = "PUT", .key = "d/k", .value = "A"};
  for (const V2Call& refused : std::vector<V2Call>{
           {.method = "PUT", .key = "d/k", .must_exist = false, .is_directory = true},
           {.method = "PUT", .key = "d", .value = "x", .second = 1},
           {.method = "PUT", .key = "d/k", .value = "x", .previous_index = 999, .second = 1},
           {.method = "DELETE", .key = "d/k", .previous_value = "B"},
           {.method = "DELETE", .key = "d", .is_directory = true}})
    EXPECT_THAT(KeysAfter({put, refused}), ElementsAre("/d/k"))
        << refused.method << " " << refused.key;
}

TEST(V2Keys, FollowsAContendedLock) {
  const V2Call take{.method = "PUT", .key = "lock", .value = "A", .must_exist = false, .second = 5};
  const V2Call contend{.method = "PUT", .key = "lock", .value = "B", .must_exist = false};
  const V2Call release{.method = "DELETE", .key = "lock", .previous_value = "A"};
  EXPECT_THAT(KeysAfter({take, contend, release}), IsEmpty());
  EXPECT_THAT(KeysAfter({take, {.method = "SYNC", .second = 6}, contend, release}),
              ElementsAre("/lock"));
}

TEST(EtcdRules, FollowThePatchRelease) {
  using kv::auth::Caller;
  const auto missing = [](const char* version) {
    return ChecksMissingIn(EtcdVersion::Parse(version));
  };
  EXPECT_EQ(missing("3.4.23"),
            Caller::kPermissionRange | Caller::kNestedTxns | Caller::kTxnPutOptions);
  EXPECT_EQ(missing("3.5.29"), Caller::kTxnPutOptions);
  EXPECT_EQ(missing("3.6.14"), 0);
  EXPECT_EQ(missing("3.7.0-rc.1"), 0);
}

}  // namespace
}  // namespace pintle::server::takeover
