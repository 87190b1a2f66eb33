// ListBody: the bytes of a List, a Table or a PartialObjectMetadataList, item by item, in JSON,
// YAML or protobuf.
//
// What is known only at the end, `continue` and how many are left, stands behind the items: no form
// minds the order, and nothing is moved or made twice for it. The bytes can be taken while the list
// grows, so that it need never be whole. Protobuf alone wants its length in front, and keeps what
// it has until that is known. What is large and stands somewhere already, in a stored pair or a
// kept message (object_messages.h), is not copied but shared, all the way to the socket. Owner: one
// list. Thread: the exchange's.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "kv/types.h"
#include "net/io/byte_queue.h"
#include "object/model/kinds/resource.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/request/media.h"
#include "server/kube/response/message_cache.h"
#include "server/kube/selection/selected_page.h"

namespace pintle::server::kube {

class ListBody {
 public:
  // All outlive it.
  static std::unique_ptr<ListBody> Create(const Resource& resource, const ResponseForm& form,
                                          absl::Time now, MessageCache& messages);
  virtual ~ListBody() = default;

  // The first call. `size`: of all bytes from here to End, where that matters and is known; else 0.
  virtual void Begin(size_t size) = 0;
  // `pair` lies in `encoded`.
  virtual Result<Done> Add(const kv::EncodedKeyValue& encoded, const kv::KeyValueView& pair) = 0;
  // Finds finished items. Null: this encoding caches none.
  virtual FindCached CachedItems() const { return nullptr; }
  // The same for a body that is only measured: their sizes, which it counts without any bytes.
  virtual FindCached CachedSizes() const { return nullptr; }
  virtual void AddCached(const CachedItem& /*item*/) {}
  // `metadata`: the list's.
  virtual void End(const Json& metadata) = 0;

  // Nothing can be taken before End, but for what was begun with its size.
  virtual bool needs_size() const { return false; }
  // What there is and was not taken.
  size_t size() const { return front_.size() + bytes_.size() + text_.size() + omitted_; }
  // About `most_bytes` of it, or all.
  net::ByteQueue Take(size_t most_bytes);
  std::string TakeAll();
  void Drop();
  // Lets Take stop here, and keeps the buffer from growing further.
  void EndPiece() {
    bytes_.Append(text_);
    text_.clear();
  }

 protected:
  // `part` lies in `whole`.
  void AppendPart(const base::SharedBytes& whole, std::string_view part);

  std::string front_;     // before all
  net::ByteQueue bytes_;  // then this
  std::string text_;      // then what is being written
  size_t omitted_ = 0;    // of CachedSizes
};

}  // namespace pintle::server::kube
