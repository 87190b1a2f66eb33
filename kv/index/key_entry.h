// KeyEntry: everything the key index knows of one key. Immutable once in the tree.
//
// One allocation per key, as small as can be: there may be millions. It has the newest version's
// fields and the key's bytes. A first older version lies in the entry too. More are an array of
// their own that successive entries of one key share: a writer only appends behind what older
// entries can see, so readers of old roots need no lock and no copy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "kv/types.h"

namespace pintle::kv {

// A version of a key that is not its newest.
struct OldVersion {
  int64_t main = 0;
  uint32_t sub = 0;
  uint32_t tombstone : 1 = 0;
  uint32_t record_bytes : 31 = 0;  // of the stored pair: requests are far below 2 GB

  int64_t bytes_with_key() const;  // that the record takes: what the quota counts
};

struct OldVersions {
  uint32_t capacity;
  OldVersion items[1];  // `capacity` of them

  static OldVersions* New(uint32_t capacity);
  static void Free(void* versions);
};

struct NewVersion {
  Revision revision;
  int64_t create_revision = 0;  // 0, with version 0: a tombstone
  int64_t version = 0;
  LeaseId lease;
  size_t record_bytes = 0;
};

// The older versions of one entry: of an array that may hold later ones, too, so many.
struct Past {
  OldVersions* versions = nullptr;
  uint32_t count = 0;
  const OldVersion* only = nullptr;  // instead of an array: a single one, which lies in its entry
  std::span<const OldVersion> items() const {
    if (only != nullptr) return {only, 1};
    return count == 0 ? std::span<const OldVersion>() : std::span(versions->items, count);
  }
};

class KeyEntry {
 public:
  static KeyEntry* New(std::string_view key, const NewVersion& newest, Past past = {});
  // With its past versions it does not.
  static void Free(void* entry);

  std::string_view key() const { return {key_bytes_, key_size_}; }
  int64_t mod_revision() const { return mod_revision_; }
  int64_t create_revision() const { return create_revision_; }  // 0 in a tombstone, as are version
  int64_t version() const { return version_; }                  // and lease
  LeaseId lease() const { return has_more_ ? more().lease : LeaseId(); }
  Revision revision() const { return {mod_revision_, has_more_ ? more().sub : 0}; }
  Past past() const {
    if (!has_more_) return {};
    const More& rest = more();
    return rest.has_only ? Past{nullptr, 1, &rest.only} : Past{rest.versions, rest.count};
  }
  // The entry that Successor made this of. It is freed once no reader needs it (cow_tree.h).
  const KeyEntry* previous() const { return has_more_ ? more().previous : nullptr; }
  NewVersion newest() const;

  bool tombstone() const { return version_ == 0; }
  bool live() const { return !tombstone(); }
  bool dirty() const { return tombstone() || past().count > 0; }
  size_t bytes() const { return BytesFor(key_size_, has_more_); }

  // Starts loading the memory that Successor writes to.
  void PrefetchSuccessor() const {
    const Past own = past();
    if (own.versions != nullptr) {
      __builtin_prefetch(own.versions);
      __builtin_prefetch(own.versions->items + own.count);
    }
  }
  // This version, as the next entry's past.
  OldVersion AsOld() const;
  // The next entry of this key. If it has another array of past versions, this one's is the
  // caller's to free.
  KeyEntry* Successor(const NewVersion& version) const;
  // The pair that a reader at revision `main` sees; nothing when there was none.
  std::optional<Revision> LiveAt(int64_t main) const;
  std::optional<OldVersion> VersionAt(int64_t main) const;  // the same, with its size

  // How many of the old versions have a revision <= main.
  uint32_t OldUpTo(int64_t main) const;

 private:
  // What most entries do not have. It lies behind the key, and only where it is needed.
  struct More {
    More() : versions(nullptr) {}

    LeaseId lease;
    const KeyEntry* previous = nullptr;
    uint32_t sub = 0;
    uint32_t count : 31 = 0;
    uint32_t has_only : 1 = 0;
    union {
      OldVersions* versions;
      OldVersion only;
    };
  };

  KeyEntry() = default;
  static KeyEntry* Make(std::string_view key, const NewVersion& newest, Past past,
                        const KeyEntry* previous);
  static size_t PlaceOfMore(size_t key_size);
  static size_t BytesFor(size_t key_size, bool has_more);
  const More& more() const {
    return *reinterpret_cast<const More*>(reinterpret_cast<const char*>(this) +
                                          PlaceOfMore(key_size_));
  }

  int64_t mod_revision_ = 0;
  int64_t create_revision_ = 0;
  int64_t version_ = 0;
  uint32_t record_bytes_ = 0;
  uint32_t key_size_ : 31 = 0;
  uint32_t has_more_ : 1 = 0;
  char key_bytes_[1];
};

}  // namespace pintle::kv
