// ListBody: the bytes of a List, a Table or a PartialObjectMetadataList, item by item, in JSON,
// YAML or protobuf.
//
// What is known only at the end, `continue` and how many are left, stands behind the items: no form
// minds the order, and nothing is moved or made twice for it. The bytes can be taken while the list
// grows, so that it need never be whole. Protobuf alone wants its length in front, and keeps what
// it has until that is known. What is large and stands somewhere already, in a stored pair or a
// cached item (object_items.h), is not copied but shared, all the way to the socket. Owner: one
// list. Thread: the exchange's.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/io/byte_queue.h"
#include "server/kube/response/object_items.h"

namespace pintle::server::kube {

class ListBody {
 public:
  // `items` outlives it.
  static std::unique_ptr<ListBody> Create(ObjectItems& items);
  virtual ~ListBody() = default;

  // The first call. `size`: of all bytes from here to End, where that matters and is known; else 0.
  virtual void Begin(size_t size) = 0;
  // An entry that has only a size (ObjectItems::SizeFinder) is counted without any bytes.
  Result<Done> Add(const PageEntry& entry);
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
  explicit ListBody(ObjectItems& items) : items_(items) {}

  virtual void AddItem(const ObjectItems::Item& item) = 0;
  virtual void AddSize(size_t bytes) { omitted_ += bytes; }
  // `part` lies in `whole`.
  void AppendPart(const base::SharedBytes& whole, std::string_view part);

  ObjectItems& items_;
  std::string front_;     // before all
  net::ByteQueue bytes_;  // then this
  std::string text_;      // then what is being written
  size_t omitted_ = 0;    // of AddSize
};

}  // namespace pintle::server::kube
