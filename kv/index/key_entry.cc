#include "kv/index/key_entry.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <new>

#include "base/check.h"
#include "kv/record/record.h"

namespace pintle::kv {

int64_t OldVersion::bytes_with_key() const {
  return static_cast<int64_t>(RecordKeyBytes(tombstone != 0) + record_bytes);
}

OldVersions* OldVersions::New(uint32_t capacity) {
  void* memory = std::malloc(sizeof(OldVersions) + capacity * sizeof(OldVersion));
  PINTLE_CHECK(memory != nullptr, "out of memory");
  auto* versions = new (memory) OldVersions;
  versions->capacity = capacity;
  return versions;
}

void OldVersions::Free(void* versions) { std::free(versions); }

size_t KeyEntry::PlaceOfMore(size_t key_size) {
  const size_t end = offsetof(KeyEntry, key_bytes_) + key_size;
  return (end + alignof(More) - 1) / alignof(More) * alignof(More);
}

size_t KeyEntry::BytesFor(size_t key_size, bool has_more) {
  if (has_more) return PlaceOfMore(key_size) + sizeof(More);
  // The key begins in what would be padding.
  return std::max(sizeof(KeyEntry), offsetof(KeyEntry, key_bytes_) + key_size);
}

KeyEntry* KeyEntry::New(std::string_view key, const NewVersion& newest, Past past) {
  return Make(key, newest, past, nullptr);
}

KeyEntry* KeyEntry::Make(std::string_view key, const NewVersion& newest, Past past,
                         const KeyEntry* previous) {
  const bool has_more =
      newest.lease || newest.revision.sub != 0 || past.versions != nullptr || past.only != nullptr;
  void* memory = std::malloc(BytesFor(key.size(), has_more));
  PINTLE_CHECK(memory != nullptr, "out of memory");
  auto* entry = new (memory) KeyEntry;
  entry->mod_revision_ = newest.revision.main;
  entry->create_revision_ = newest.create_revision;
  entry->version_ = newest.version;
  entry->record_bytes_ = static_cast<uint32_t>(newest.record_bytes);
  entry->key_size_ = static_cast<uint32_t>(key.size()) & 0x7fffffffu;
  entry->has_more_ = has_more ? 1 : 0;
  std::memcpy(entry->key_bytes_, key.data(), key.size());
  if (!has_more) return entry;
  auto* more = new (static_cast<char*>(memory) + PlaceOfMore(key.size())) More;
  more->lease = newest.lease;
  more->previous = previous;
  more->sub = static_cast<uint32_t>(newest.revision.sub);
  more->count = past.count & 0x7fffffffu;
  if (past.only != nullptr) {
    more->has_only = 1;
    new (&more->only) OldVersion(*past.only);
  } else {
    more->versions = past.versions;
  }
  return entry;
}

void KeyEntry::Free(void* entry) { std::free(entry); }

NewVersion KeyEntry::newest() const {
  return {.revision = revision(),
          .create_revision = create_revision_,
          .version = version_,
          .lease = lease(),
          .record_bytes = record_bytes_};
}

OldVersion KeyEntry::AsOld() const {
  return {.main = mod_revision_,
          .sub = static_cast<uint32_t>(revision().sub),
          .tombstone = tombstone() ? 1u : 0u,
          .record_bytes = record_bytes_ & 0x7fffffffu};
}

KeyEntry* KeyEntry::Successor(const NewVersion& version) const {
  const Past own = past();
  const OldVersion old = AsOld();
  if (own.count == 0) return Make(key(), version, {nullptr, 1, &old}, this);
  Past next{own.versions, own.count + 1};
  if (own.versions == nullptr || own.versions->capacity == own.count) {
    next.versions = OldVersions::New(std::max<uint32_t>(4, own.count * 2));
    std::ranges::copy(own.items(), next.versions->items);
  }
  next.versions->items[own.count] = old;
  return Make(key(), version, next, this);
}

uint32_t KeyEntry::OldUpTo(int64_t main) const {
  const std::span<const OldVersion> old = past().items();
  const auto end = std::ranges::upper_bound(old, main, {}, &OldVersion::main);
  return static_cast<uint32_t>(end - old.begin());
}

std::optional<Revision> KeyEntry::LiveAt(int64_t main) const {
  const std::optional<OldVersion> version = VersionAt(main);
  if (!version) return std::nullopt;
  return Revision{version->main, version->sub};
}

std::optional<OldVersion> KeyEntry::VersionAt(int64_t main) const {
  if (mod_revision_ <= main) {
    if (tombstone()) return std::nullopt;
    return AsOld();
  }
  const uint32_t count = OldUpTo(main);
  if (count == 0) return std::nullopt;
  const OldVersion& old = past().items()[count - 1];
  if (old.tombstone != 0) return std::nullopt;
  return old;
}

}  // namespace pintle::kv
