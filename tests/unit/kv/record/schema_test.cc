// kv does not link protobuf, and encodes its records by hand. These tests hold it to the schemas.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "kv/auth/auth_record.h"
#include "kv/record/record.h"
#include "kv/types.h"
#include "proto/etcd/auth.pb.h"
#include "proto/etcd/files.pb.h"
#include "proto/etcd/kv.pb.h"

namespace pintle::kv {
namespace {

TEST(RecordSchemas, APairIsAKeyValue) {
  for (const int64_t number : {int64_t{0}, int64_t{-1}, INT64_MAX - 3}) {
    const std::string value = number == 0 ? "" : "\xff";
    mvccpb::KeyValue message;
    message.set_key("k");
    message.set_value(value);
    message.set_create_revision(number);
    message.set_mod_revision(number + 1);
    message.set_version(number + 2);
    message.set_lease(number + 3);
    const std::string bytes = message.SerializeAsString();
    EXPECT_EQ(EncodeKeyValue(
                  KeyValueView{"k", value, number, number + 1, number + 2, LeaseId(number + 3)}),
              bytes);
    KeyValueView pair;
    ASSERT_TRUE(ParseKeyValue(bytes, pair));
    EXPECT_EQ(EncodeKeyValue(pair), bytes);
  }
}

TEST(RecordSchemas, ALeaseIsEtcds) {
  etcdfilepb::Lease message;
  message.set_id(-1);
  message.set_ttl(300);
  EXPECT_EQ(EncodeLease({LeaseId(-1), 300, 0}), message.SerializeAsString());
  message.set_remaining_ttl(7);
  const std::string bytes = message.SerializeAsString();
  EXPECT_EQ(EncodeLease({LeaseId(-1), 300, 7}), bytes);
  EXPECT_EQ(EncodeLease(ParseLease(bytes).value()), bytes);
}

TEST(RecordSchemas, AUserIsEtcds) {
  for (const bool no_password : {false, true}) {
    const auth::User user{"a\xff", no_password ? "" : "hash", {"", "r"}, no_password};
    authpb::User message;
    message.set_name(user.name);
    message.set_password(user.password_hash);
    for (const std::string& role : user.roles) message.add_roles(role);
    message.mutable_options()->set_no_password(no_password);
    EXPECT_EQ(auth::EncodeUser(user), message.SerializeAsString());
    EXPECT_EQ(auth::ParseUser(message.SerializeAsString()), user);
  }
}

TEST(RecordSchemas, ARoleIsEtcds) {
  const std::vector<auth::Permission> permissions = {
      {0, {"", ""}}, {2, {"a", "b"}}, {-1, {"c", ""}}};
  authpb::Role message;
  message.set_name("r");
  for (const auth::Permission& permission : permissions) {
    authpb::Permission& added = *message.add_keypermission();
    added.set_permtype(static_cast<authpb::Permission::Type>(permission.type));
    added.set_key(std::string(permission.range.key));
    added.set_range_end(std::string(permission.range.end));
  }
  EXPECT_EQ(auth::EncodeRole("r", permissions), message.SerializeAsString());
  EXPECT_EQ(auth::ParseRole(message.SerializeAsString()).value().permissions, permissions);
}

}  // namespace
}  // namespace pintle::kv
