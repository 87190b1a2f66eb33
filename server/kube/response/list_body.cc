#include "server/kube/response/list_body.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/byte_codec.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/codec/transcoder.h"
#include "object/model/codec/yaml_writer.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_scan.h"
#include "object/text.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {
namespace {

// A part of a string is shared when to copy it costs more than to look after it.
constexpr size_t kWorthSharing = 1024;
// What is copied is cut into pieces, so that it does not move as it grows.
constexpr size_t kMostText = size_t{64} << 10;

bool IsMetadata(Transform transform) {
  return transform == Transform::kPartial || transform == Transform::kPartialList;
}

std::string KindOfList(const Resource& resource, const ResponseForm& form) {
  return IsMetadata(form.transform) ? "PartialObjectMetadataList" : resource.ListKind();
}

// All but metadata and items.
Json HeadOf(const ObjectItems& items) {
  // Not an initializer list, which builds an array for each member first.
  Json head;
  head["apiVersion"] = items.api_version();
  if (items.form().transform != Transform::kTable) {
    head["kind"] = KindOfList(items.resource(), items.form());
    return head;
  }
  head["kind"] = "Table";
  head["columnDefinitions"] = ColumnDefinitions(items.resource());
  return head;
}

std::string_view ItemsName(const ResponseForm& form) {
  return form.transform == Transform::kTable ? "rows" : "items";
}

std::string TextOfItem(const ObjectItems& items, const ObjectItems::Item& item) {
  std::string text;
  const std::string_view rest = items.AppendStart(item, text);
  text += rest;
  return text;
}

class JsonList final : public ListBody {
 public:
  explicit JsonList(ObjectItems& items) : ListBody(items) {}

  void Begin(size_t /*size*/) override {
    count_ = 0;
    Drop();
    Append(Dump(HeadOf(items_)), 0);
    // The object goes on.
    text_.resize(text_.size() - (form_.pretty ? 2 : 1));
    Next(1);
    StrAppend(&text_, Quoted(ItemsName(form_)), form_.pretty ? ": [" : ":[");
  }

  void AddItem(const ObjectItems::Item& item) override {
    if (count_++ > 0) text_ += ',';
    if (!form_.pretty) return AppendPart(item.owner, items_.AppendStart(item, text_));
    NewLine(2);
    AppendPrettyJson(TextOfItem(items_, item), 2, text_);
  }

  void End(const Json& metadata) override {
    if (count_ > 0) NewLine(1);
    text_ += ']';
    Next(1);
    text_ += form_.pretty ? "\"metadata\": " : "\"metadata\":";
    Append(Dump(metadata), 1);
    NewLine(0);
    text_ += '}';
  }

 private:
  void NewLine(size_t level) {
    if (!form_.pretty) return;
    text_ += '\n';
    text_.append(2 * level, ' ');
  }
  void Next(size_t level) {
    text_ += ',';
    NewLine(level);
  }
  void Append(const std::string& json, int level) {
    if (form_.pretty) {
      AppendPrettyJson(json, level, text_);
    } else {
      text_ += json;
    }
  }

  const ResponseForm& form_ = items_.form();
  size_t count_ = 0;
};

class YamlList final : public ListBody {
 public:
  explicit YamlList(ObjectItems& items) : ListBody(items) {}

  void Begin(size_t /*size*/) override {
    empty_ = true;
    text_ = WriteYaml(HeadOf(items_));
  }

  void AddItem(const ObjectItems::Item& item) override {
    if (std::exchange(empty_, false)) StrAppend(&text_, ItemsName(form_), ":\n");
    const std::string json = TextOfItem(items_, item);
    Json parsed = ParseJsonText(json);
    text_ += parsed.is_discarded() ? StrCat("- ", json, "\n")  // as Reply::Encode
                                   : WriteYaml(Json::array({std::move(parsed)}));
  }

  void End(const Json& metadata) override {
    if (empty_) StrAppend(&text_, ItemsName(form_), ": []\n");
    const Json rest = {{"metadata", metadata}};
    text_ += WriteYaml(rest);
  }

 private:
  const ResponseForm& form_ = items_.form();
  bool empty_ = true;
};

class ProtobufList final : public ListBody {
 public:
  explicit ProtobufList(ObjectItems& items) : ListBody(items) {
    const std::string kind = KindOfList(items.resource(), items.form());
    const std::string version = items.api_version();
    head_ = ProtobufEnvelopeHead(version, kind);
    list_ = FindProtobufKind(BuiltInSchema(), version, kind);
  }

  void Begin(size_t size) override {
    Drop();
    size_ = size;
    if (size_ > 0) front_ = Head();
  }

  void AddItem(const ObjectItems::Item& item) override {
    AppendItemHead(item.bytes.size());
    if (size_ > 0) return AppendPart(item.owner, item.bytes);
    // It is kept for a while, and others have the same messages.
    bytes_.Append(std::exchange(text_, std::string()), item.owner, item.bytes);
  }

  void AddSize(size_t bytes) override {
    AppendItemHead(bytes);
    omitted_ += bytes;
  }

  // A message in pieces is read as one: here the list's metadata follow its items.
  void End(const Json& metadata) override {
    std::string text = StrCat("{\"metadata\":", Dump(metadata), "}");
    text_ += Transcoder().Message(*list_, text).value_or(std::string_view());
    text_ += kProtobufEnvelopeEnd;
    if (size_ > 0) return;
    size_ = head_.size() + 1 + kLengthBytes + size();
    front_ = Head();
  }

  bool needs_size() const override { return true; }

 private:
  static constexpr char kMessageTag = 0x12;  // field 2 of the envelope
  static constexpr char kItemTag = 0x12;     // field 2 of a list
  static constexpr size_t kLengthBytes = 5;

  void AppendItemHead(size_t bytes) {
    text_ += kItemTag;
    base::AppendVarint(text_, bytes);
  }

  // The length in as many bytes as are counted for it: a varint may have zeros at its end.
  std::string Head() const {
    std::string head = head_;
    head += kMessageTag;
    size_t length = size_ - head_.size() - 1 - kLengthBytes - kProtobufEnvelopeEnd.size();
    for (size_t i = 0; i < kLengthBytes; ++i, length >>= 7) {
      const size_t more = i + 1 < kLengthBytes ? 0x80 : 0;
      head += static_cast<char>((length & 0x7f) | more);
    }
    return head;
  }

  std::string head_;
  const Definition* list_ = nullptr;
  size_t size_ = 0;  // of all; 0: not known yet
};

}  // namespace

Result<Done> ListBody::Add(const PageEntry& entry) {
  if (entry.pair == nullptr && entry.cached.bytes == nullptr) {
    AddSize(entry.cached.size);
    return Done{};
  }
  KUBE_ASSIGN_OR_RETURN(const ObjectItems::Item item, items_.Of(entry));
  AddItem(item);
  return Done{};
}

void ListBody::AppendPart(const base::SharedBytes& whole, std::string_view part) {
  if (part.size() < kWorthSharing && text_.size() < kMostText) {
    text_ += part;
    return;
  }
  bytes_.Append(std::exchange(text_, std::string()), whole, part);
}

net::ByteQueue ListBody::Take(size_t most_bytes) {
  net::ByteQueue next;
  next.Append(std::exchange(front_, std::string()));
  const size_t grown = text_.size();
  bytes_.Append(std::exchange(text_, std::string()));
  if (grown > kWorthSharing) text_.reserve(grown);
  next.Move(bytes_, most_bytes);
  return next;
}

std::string ListBody::TakeAll() {
  if (front_.empty() && bytes_.empty()) return std::exchange(text_, std::string());
  net::ByteQueue all = Take(SIZE_MAX);
  std::string joined;
  all.Take(joined, all.size());
  return joined;
}

void ListBody::Drop() {
  front_.clear();
  bytes_.Clear();
  text_.clear();
  omitted_ = 0;
}

std::unique_ptr<ListBody> ListBody::Create(ObjectItems& items) {
  const Encoding encoding = items.form().encoding;
  if (encoding == Encoding::kYaml) return std::make_unique<YamlList>(items);
  if (encoding == Encoding::kProtobuf) return std::make_unique<ProtobufList>(items);
  return std::make_unique<JsonList>(items);
}

}  // namespace pintle::server::kube
