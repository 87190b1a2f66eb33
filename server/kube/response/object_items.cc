#include "server/kube/response/object_items.h"

#include <utility>

#include "base/byte_codec.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/document/json_scan.h"
#include "object/model/kinds/cells.h"
#include "object/text.h"
#include "server/kube/response/event_frame.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kSpareBytes = 256;  // for an object's start and the transcoder's padding

// The bits of a form's number. Requests whose items are equal have the same.
constexpr uint64_t kProtobufBit = 1 << 4, kMetadataBit = 1 << 5, kTableBit = 1 << 6,
                   kBetaBit = 1 << 7, kDeletedBit = 1 << 8, kIncludeObjectUnit = 1 << 9;
static_assert(ServedObjects::kItem < kProtobufBit);

uint64_t NumberOfForm(const ResponseForm& form) {
  const uint64_t item = ServedObjects::kItem;
  const bool is_whole = form.transform == Transform::kNone;
  if (form.encoding == Encoding::kProtobuf)
    return item | kProtobufBit | (is_whole ? 0 : kMetadataBit);
  if (is_whole) return item;
  const uint64_t versioned = item | (form.meta_version == "v1" ? 0 : kBetaBit);
  if (form.transform != Transform::kTable) return versioned | kMetadataBit;
  return versioned | kTableBit | static_cast<uint64_t>(form.include_object) * kIncludeObjectUnit;
}

// A message begins with its metadata, and that field alone is a PartialObjectMetadata.
base::SharedBytes MetadataOfMessage(const base::SharedBytes& message) {
  base::ByteReader reader(*message);
  base::WireField field;
  if (!base::NextField(reader, field) || field.number != 1) return nullptr;
  return message.Slice(message->substr(0, message->size() - reader.rest().size()));
}

// From after its opening brace, up to and with its closing one. Empty: the text is malformed.
std::string_view MetadataIn(std::string_view members) {
  const std::string_view braced(members.data() - 1, members.size() + 1);
  size_t size = LeadingJsonValue(braced).size();
  if (size == 0) {  // little follows it
    std::string copy(braced);
    const PaddedJson padded(copy);
    const char* const end = SkipJsonValue(padded.begin(), padded.end());
    if (end == nullptr) return {};
    size = static_cast<size_t>(end - padded.begin());
  }
  return members.substr(0, size - 1);
}

void AppendMetadataStart(std::string_view members, int64_t revision, std::string& out) {
  StrAppend(&out, kMetadataOpen, "\"resourceVersion\":\"", revision,
            members.starts_with('}') ? "\"" : "\",");
}

}  // namespace

ObjectItems::ObjectItems(const Store& store, const Resource& resource, const ResponseForm& form,
                         absl::Time now)
    : served_(store, resource),
      form_(form),
      now_(now),
      form_number_(NumberOfForm(form)),
      is_cached_(is_protobuf() || !is_whole() || store.IsEncrypted(resource)) {}

std::string ObjectItems::api_version() const {
  return is_whole() ? resource().group_version() : StrCat("meta.k8s.io/", form_.meta_version);
}

std::string_view ObjectItems::kind() const {
  return is_whole() ? std::string_view(resource().kind) : "PartialObjectMetadata";
}

const std::string& ObjectItems::envelope_head() {
  if (envelope_head_.empty()) envelope_head_ = ProtobufEnvelopeHead(api_version(), kind());
  return envelope_head_;
}

base::SharedBytes ObjectItems::Find(std::string_view key, int64_t mod_revision) const {
  DerivedCache& cache = served_.cache();
  const DerivedCache::Slot slot = served_.SlotOf(form_number_, key, mod_revision);
  base::SharedBytes item = cache.Find(slot);
  if (item != nullptr || !is_protobuf() || is_whole()) return item;
  const base::SharedBytes message =
      cache.Find(served_.SlotOf(form_number_ & ~kMetadataBit, key, mod_revision));
  item = MetadataOfMessage(message);
  if (item == nullptr ||
      DerivedCache::AdmissionFor(item->size(), message->size()) != DerivedCache::Admission::kAlways)
    return item;
  // A small part must not keep a large message alive, nor be lost when that is evicted.
  item = base::SharedBytes(*item);
  cache.Add(slot, item, DerivedCache::Admission::kAlways);
  return item;
}

FindCached ObjectItems::Finder() const {
  if (!is_cached_) return nullptr;
  return [this](std::string_view key, int64_t mod_revision) {
    base::SharedBytes item = Find(key, mod_revision);
    const size_t size = item->size();
    return CachedItem{std::move(item), size};
  };
}

// A size outlives its item, and so it does not show that no conversion webhook will be needed.
FindCached ObjectItems::SizeFinder() const {
  const bool is_converted = resource().converter != nullptr;
  if (!is_cached_ && !is_converted) return nullptr;
  return [this, is_converted](std::string_view key, int64_t mod_revision) {
    DerivedCache& cache = served_.cache();
    size_t size =
        is_converted ? 0 : cache.sizes().Get(served_.SlotOf(form_number_, key, mod_revision));
    if (size == 0) size = Find(key, mod_revision)->size();
    if (size == 0 && is_converted && !is_protobuf())
      size = cache.Find(served_.SlotOf(ServedObjects::kServed, key, mod_revision))->size();
    return CachedItem{.size = size};
  };
}

Result<ObjectItems::Item> ObjectItems::Of(const PageEntry& entry) {
  if (entry.pair == nullptr)
    return Item{entry.cached.bytes, *entry.cached.bytes, entry.matching_revision};
  kv::KeyValueView pair;
  kv::ParseKeyValue(*entry.pair, pair);
  const DerivedCache::Slot slot =
      is_cached_ ? served_.SlotOf(form_number_, pair.key, pair.mod_revision) : DerivedCache::Slot();
  Result<Item> item = FindOrMake(pair, pair.mod_revision, slot, std::nullopt);
  if (item.ok() && item->owner == nullptr) item->owner = entry.pair;
  return item;
}

Result<ObjectItems::Item> ObjectItems::OfConverted(const kv::EncodedKeyValue& served) {
  kv::KeyValueView pair;
  kv::ParseKeyValue(*served, pair);
  // ConvertPairs leaves a value that it cannot decode as it is.
  if (!IsServed(pair)) return Of({served});
  KUBE_ASSIGN_OR_RETURN(const base::SharedBytes made, Make(pair));
  return Item{made, *made, pair.mod_revision};
}

Result<ObjectItems::Item> ObjectItems::OfWritten(const kv::KeyValueView& pair, int64_t previous) {
  return FindOrMake(pair, pair.mod_revision,
                    served_.SlotOf(form_number_, pair.key, pair.mod_revision),
                    served_.SlotOf(form_number_, pair.key, previous));
}

// An object that leaves a selection still has a version of its own at that revision.
Result<ObjectItems::Item> ObjectItems::OfDeleted(const kv::KeyValueView& last, int64_t revision) {
  const DerivedCache::Slot slot = served_.SlotOf(form_number_ | kDeletedBit, last.key, revision);
  return FindOrMake(last, revision, slot, /*outdated=*/slot);
}

Result<ObjectItems::Item> ObjectItems::FindOrMake(const kv::KeyValueView& pair, int64_t revision,
                                                  DerivedCache::Slot slot,
                                                  std::optional<DerivedCache::Slot> outdated) {
  using enum ServedObjects::Use;
  if (!is_cached_) {
    KUBE_ASSIGN_OR_RETURN(ServedPair served, served_.Of(pair, kSent));
    return Item{std::move(served.owner), MembersOf(resource(), served.value), revision};
  }
  DerivedCache& cache = served_.cache();
  if (const base::SharedBytes known = cache.Find(slot)) return Item{known, *known, revision};
  KUBE_ASSIGN_OR_RETURN(ServedPair served, served_.Of(pair, kIntermediate));
  served.mod_revision = revision;
  KUBE_ASSIGN_OR_RETURN(const base::SharedBytes made, Make(served));
  if (is_protobuf()) cache.sizes().Put(slot, made->size());
  if (outdated) {
    cache.Replace(slot, made, *outdated);
  } else {
    cache.Add(slot, made, DerivedCache::AdmissionFor(made->size(), pair.value.size()));
  }
  return Item{made, *made, revision};
}

Result<base::SharedBytes> ObjectItems::Make(const kv::KeyValueView& served) {
  const std::string_view members = MembersOf(resource(), served.value);
  if (is_whole() && !is_protobuf()) return base::SharedBytes(members);
  text_.clear();
  if (is_whole()) {
    text_.reserve(members.size() + kSpareBytes);
    AppendObjectStart(members, served.mod_revision, /*has_kind=*/false, text_);
    text_ += members;
  } else {
    KUBE_RETURN_IF_ERROR(is_table() ? AppendRow(served, text_) : AppendMetadata(served, text_));
  }
  if (!is_protobuf()) return base::SharedBytes(text_);
  if (definition_ == nullptr)
    definition_ = FindProtobufKind(BuiltInSchema(), api_version(), kind());
  PINTLE_CHECK(definition_ != nullptr, "protobuf is only negotiated for a kind that has it");
  const std::optional<std::string_view> message = transcoder_.Message(*definition_, text_);
  if (!message) return UndecodableError(served);
  return base::SharedBytes(*message);
}

// The packed cells with their length, and then the JSON that follows `"object":`.
Result<Done> ObjectItems::AppendRow(const kv::KeyValueView& served, std::string& out) {
  if (!cell_part_ && !resource().row_reads.empty()) {
    cell_part_.emplace();
    for (const std::string_view path : resource().row_reads) cell_part_->Add(path);
  }
  KUBE_ASSIGN_OR_RETURN(const Json shown, cell_part_
                                              ? DecodeStoredPart(resource(), served, *cell_part_)
                                              : DecodeStored(resource(), served, Parsing::kLazy));
  const std::string cells = PackCells(resource().row(shown));
  base::AppendVarint(out, cells.size());
  out += cells;
  if (form_.include_object == IncludeObject::kMetadata) {
    KUBE_RETURN_IF_ERROR(AppendMetadata(served, out));
  } else if (form_.include_object == IncludeObject::kObject) {
    const std::string_view members = MembersOf(resource(), served.value);
    AppendObjectStart(members, served.mod_revision, /*has_kind=*/true, out);
    out += members;
  } else {
    out += "null";
  }
  out += '}';
  return Done{};
}

// Metadata is cut out as it stands: those who ask for nothing else ask for every kind there is.
Result<Done> ObjectItems::AppendMetadata(const kv::KeyValueView& served, std::string& out) const {
  const std::string_view metadata = MetadataIn(MembersOf(resource(), served.value));
  if (metadata.empty()) return UndecodableError(served);
  out.reserve(out.size() + metadata.size() + kSpareBytes);
  StrAppend(&out, "{\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"meta.k8s.io/",
            form_.meta_version, "\",");
  AppendMetadataStart(metadata, served.mod_revision, out);
  StrAppend(&out, metadata, "}");
  return Done{};
}

void ObjectItems::AppendObjectStart(std::string_view members, int64_t revision, bool has_kind,
                                    std::string& out) const {
  const Resource& own = resource();
  out += '{';
  if (has_kind) {
    StrAppend(&out, "\"kind\":\"", own.kind, "\",\"apiVersion\":\"", own.group,
              own.group.empty() ? "" : "/", own.version, "\",");
  }
  AppendMetadataStart(members, revision, out);
}

std::string_view ObjectItems::AppendStart(const Item& item, std::string& out) const {
  constexpr size_t kUsualBytes = 64;
  out.reserve(out.size() + kUsualBytes);  // it often stands alone, and need not grow in steps
  // Only the items of a custom resource's list say what they are.
  if (is_whole()) AppendObjectStart(item.bytes, item.revision, resource().shape != nullptr, out);
  if (!is_table()) return item.bytes;
  base::ByteReader reader(item.bytes);
  std::string_view cells;
  reader.TakeDelimited(cells);
  out += "{\"cells\":";
  AppendCellsAt(cells, now_, out);
  out += ",\"object\":";
  return reader.rest();
}

std::string_view ObjectItems::AppendAloneStart(const Item& item, bool has_columns,
                                               std::string& out) const {
  if (is_whole()) AppendObjectStart(item.bytes, item.revision, /*has_kind=*/true, out);
  if (!is_table()) return item.bytes;
  StrAppend(&out, "{\"kind\":\"Table\",\"apiVersion\":\"", api_version(), "\",");
  AppendMetadataStart("}", item.revision, out);
  StrAppend(&out,
            "},\"columnDefinitions\":", has_columns ? Dump(ColumnDefinitions(resource())) : "[]",
            ",\"rows\":[");
  return AppendStart(item, out);
}

std::string ObjectItems::Alone(const Item& item) {
  std::string out;
  out.reserve(item.bytes.size() + kSpareBytes);
  if (!is_protobuf()) {
    const std::string_view rest = AppendAloneStart(item, /*has_columns=*/true, out);
    StrAppend(&out, rest, is_table() ? "]}" : "");
    return out;
  }
  out += envelope_head();
  base::AppendMessageField(out, 2, item.bytes);
  out += kProtobufEnvelopeEnd;
  return out;
}

ObjectItems::EventRest ObjectItems::AppendEventStart(std::string_view type, const Item& item,
                                                     bool is_first, std::string& out) {
  if (is_protobuf()) {
    AppendProtobufEventStart(type, envelope_head(), item.bytes.size(), out);
    return {item.bytes, kProtobufEnvelopeEnd};
  }
  StrAppend(&out, "{\"type\":\"", type, "\",\"object\":");
  return {AppendAloneStart(item, is_first, out), is_table() ? "]}}\n" : "}\n"};
}

}  // namespace pintle::server::kube
