// The API versions in which kube-apiserver 1.20 or later stores a kind, and that Pintle does not
// serve. An upgrade rewrites nothing, so a store can hold any of them. Pure; any thread.
#pragma once

#include <string_view>

#include "object/model/document/json.h"
#include "object/model/schema/schema.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

struct StoredVersion {
  std::string_view api_version{};
  std::string_view kinds{};  // separated by spaces
  // Turns the object into v1, apart from its apiVersion. Null: the fields are the same.
  void (*upgrade)(Json& object) = nullptr;
  // False: its protobuf message has v1's field numbers. True: it is in StoredVersionSchema().
  bool has_own_message = false;
};

// Null: kube-apiserver does not store that kind in that version, or Pintle serves the version.
const StoredVersion* FindStoredVersion(std::string_view api_version, std::string_view kind);

// The built-in schema with those messages. Parsed at the first call.
const Schema& StoredVersionSchema();

}  // namespace pintle::server::kube
