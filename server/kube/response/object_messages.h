// ObjectMessages: stored objects as protobuf messages, whole or their metadata.
//
// What was made is kept, by key and revision, for whoever asks next: a write's response, its events
// and later lists all carry the same message.
// Owner: one request; `kept` is FaceContext's and bounds the bytes. Thread: the exchange's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kv/types.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/codec/transcoder.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/request/media.h"
#include "server/kube/response/message_cache.h"
#include "server/kube/response/object_text.h"
#include "server/kube/selection/selected_page.h"

namespace pintle::server::kube {

class ObjectMessages {
 public:
  // The kind has such a form (FindProtobufKind). All outlive this.
  ObjectMessages(const Resource& resource, const ResponseForm& form, MessageCache& kept);

  // `pair` is as it was written: its mod_revision belongs to this very value. Never null.
  // `replaced`: for a version that has just been written, the revision whose message is no longer
  // wanted, or 0 if the object is new.
  Result<kv::EncodedKeyValue> Of(const kv::KeyValueView& pair,
                                 std::optional<int64_t> replaced = std::nullopt);
  // Finds the messages that are in the cache.
  FindCached Finder() const;
  // Finds sizes alone, of many more.
  FindCached SizeFinder() const;
  std::string envelope_head() const { return ProtobufEnvelopeHead(api_version_, kind_); }
  // As Of, in its envelope.
  Result<std::string> EnvelopeOf(const kv::KeyValueView& pair,
                                 std::optional<int64_t> replaced = std::nullopt);

 private:
  const std::string api_version_, kind_;  // as the client is told
  const ObjectText text_;
  const Definition* const definition_;
  const uint64_t seed_;  // tells one form of an object from another
  MessageCache& kept_;
  Transcoder transcoder_;
  std::string json_;
};

}  // namespace pintle::server::kube
