// ObjectFacts: the little of a version that tells what a change did, and what caused it. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/history/object_keys.h"

namespace pintle::server::undo {

struct ObjectFacts {
  std::string uid;
  std::vector<std::string> owners;  // UIDs
  uint64_t content_hash = 0;        // without the status, and what else only reports a state
  uint64_t spec_hash = 0;           // also without the metadata and `replicas`
  int64_t replicas = 0;             // of a ReplicaSet or StatefulSet
  bool is_terminating = false;
  bool orphans_dependents = false;
  bool is_evicted = false;     // a terminating pod: drained, preempted or the like
  bool is_manual_job = false;  // kubectl create job --from
  bool has_node = false;
  bool lists_endpoints = false;  // Endpoints or an EndpointSlice that a controller maintains
  std::string helm_status{};     // of the record of a Helm release
  std::string helm_release{};    // "NAMESPACE/NAME" of the release that has deployed the object
};

// Errors: those of `decoder`.
absl::StatusOr<ObjectFacts> ReadObjectFacts(const ObjectDecoder& decoder, const std::string& key,
                                            const ObjectKey& object, const std::string& stored);

// Events, Leases and the like, which need not be decoded.
bool IsNoiseByKey(const ObjectKey& object);

}  // namespace pintle::server::undo
