// ObjectItems: objects in the form that a client asked for: whole, as metadata or as a table's row,
// in JSON or protobuf. Gets, lists, watch events and the responses to writes all take them from
// here.
//
// An item is made from the served form (storage/served_objects.h) once for each revision. While it
// is cached, the stored value is not read at all. Only whole objects in JSON are not cached, unless
// they are encrypted, since they are a part of the stored value.
// Owner: one piece of work, as for ServedObjects. Threads: one at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "object/model/codec/transcoder.h"
#include "object/model/document/json_projection.h"
#include "server/kube/request/media.h"
#include "server/kube/selection/selected_page.h"
#include "server/kube/storage/served_objects.h"

namespace pintle::server::kube {

class ObjectItems {
 public:
  struct Item {
    base::SharedBytes owner;  // of `bytes`; null: they lie in the pair that it was made from
    std::string_view bytes;   // in protobuf the message; JSON needs the functions below
    int64_t revision = 0;
  };

  // `now`: for the ages in a table. The others outlive this.
  ObjectItems(const Store& store, const Resource& resource, const ResponseForm& form,
              absl::Time now);

  const Resource& resource() const { return served_.resource(); }
  const ResponseForm& form() const { return form_; }
  std::string api_version() const;  // of the items and their list

  // Its owner is never null.
  Result<Item> Of(const PageEntry& entry);
  // Of a served pair that may be newer than the cached item. Its owner is never null.
  Result<Item> OfConverted(const kv::EncodedKeyValue& served);
  // Of a version that has just replaced the one at `previous`; 0: the object is new.
  Result<Item> OfWritten(const kv::KeyValueView& pair, int64_t previous);
  // Of an object's last state, as the event at `revision` shows it.
  Result<Item> OfDeleted(const kv::KeyValueView& last, int64_t revision);

  // For PageReader. Null: no item of this form is cached. Neither may outlive this.
  FindCached Finder() const;
  // Finds sizes alone, of many more objects. In JSON they only say that the item can be made.
  FindCached SizeFinder() const;

  // Appends the start of the JSON of a list's item, and returns its rest, which lies in the item.
  std::string_view AppendStart(const Item& item, std::string& out) const;
  // As the whole response: JSON with kind and apiVersion, or a protobuf envelope.
  std::string Alone(const Item& item);
  // Appends the start of a watch event. `is_first`: of its watch, which tells a table's columns
  // once.
  struct EventRest {
    std::string_view in_item, end;
  };
  EventRest AppendEventStart(std::string_view type, const Item& item, bool is_first,
                             std::string& out);

 private:
  bool is_protobuf() const { return form_.encoding == Encoding::kProtobuf; }
  bool is_whole() const { return form_.transform == Transform::kNone; }
  bool is_table() const { return form_.transform == Transform::kTable; }
  std::string_view kind() const;
  const std::string& envelope_head();

  base::SharedBytes Find(std::string_view key, int64_t mod_revision) const;
  // `outdated`: as in DerivedCache::Replace; nullopt: the item is made for a read.
  Result<Item> FindOrMake(const kv::KeyValueView& pair, int64_t revision, DerivedCache::Slot slot,
                          std::optional<DerivedCache::Slot> outdated);
  Result<base::SharedBytes> Make(const kv::KeyValueView& served);
  Result<Done> AppendRow(const kv::KeyValueView& served, std::string& out);
  Result<Done> AppendMetadata(const kv::KeyValueView& served, std::string& out) const;
  void AppendObjectStart(std::string_view members, int64_t revision, bool has_kind,
                         std::string& out) const;
  // Returns the rest, as AppendStart does. A table is then still open.
  std::string_view AppendAloneStart(const Item& item, bool has_columns, std::string& out) const;

  const ServedObjects served_;
  const ResponseForm& form_;
  const absl::Time now_;
  const uint64_t form_number_;
  const bool is_cached_;
  // Most users of this only find items, so these are made when they are first needed.
  std::string envelope_head_, text_;
  const Definition* definition_ = nullptr;
  std::optional<JsonProjection> cell_part_;
  Transcoder transcoder_;
};

}  // namespace pintle::server::kube
