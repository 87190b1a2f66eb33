// Lives: what became of some objects or plain keys after a selection began. A name has one life
// from each creation to its removal. Blocks. Memory: two versions for a life, and two for each run
// of selected edits.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "server/archive/reader/change_source.h"
#include "server/undo/history/object_decoder.h"
#include "server/undo/plan/field_reversal.h"
#include "server/undo/plan/packed_object.h"
#include "server/undo/plan/selector.h"

namespace pintle::server::undo {

struct LifeVersion {
  // `decoder` is null for a plain key, which becomes an object with the one field "value".
  static std::shared_ptr<const LifeVersion> Of(const kv::KeyValue& pair,
                                               const ObjectDecoder* decoder);
  // The same version with other contents.
  std::shared_ptr<const LifeVersion> With(const nlohmann::json& contents) const;

  const nlohmann::json& outline() const { return object.outline(); }

  PackedObject object{};  // null: `problem`
  absl::Status problem{};
  int64_t create_revision = 0;
  int64_t mod_revision = 0;
  kv::LeaseId lease{};
  std::string lost_field{};
  bool is_foreign = false;        // kube-apiserver may have written it
  uint64_t content = 0;           // a hash, without the status and the identity
  std::string release{};          // "NAMESPACE/NAME" of the Helm release that it belongs to
  std::string helm_status{};      // of a release's record
  bool is_being_deleted = false;  // also a record, which Helm marks before it deletes the rest
  bool is_skipped = false;        // no undo creates it
  bool is_bound = false;          // to its volume, claim or node
  bool is_automatic = false;      // it appears without anybody's request
  bool grants_access = false;
};
using VersionPtr = std::shared_ptr<const LifeVersion>;

struct Life {
  struct Write {
    int64_t revision = 0;
    ChangeAuthor author{};
    bool is_selected = false;

    // "deleted by alice in revision 7"
    std::string Text(std::string_view what) const;
  };
  // Selected edits with no other between them.
  struct Edit {
    int64_t revision = 0;  // of the first
    VersionPtr before;
    VersionPtr after;
    FieldNotes changed_later{};
  };
  struct FormerOwner {
    nlohmann::json reference;
    int64_t until = 0;
  };

  std::string key;
  VersionPtr first;
  VersionPtr last;                  // before its deletion began
  std::optional<Write> creation{};  // nullopt: it existed at the start
  std::vector<Edit> edits{};
  PackedObject definition{};            // its CRD, if it has edits
  int64_t other_edit = 0;               // the revision of the last that is not selected
  std::optional<Write> persons_edit{};  // likewise, but not a controller's
  std::optional<Write> deletion{};      // its beginning
  int64_t removed = INT64_MAX;
  int64_t uninstalled = 0;  // of a Helm record: where the deletion of its release ends
  std::vector<FormerOwner> former_owners{};
  // Of a volume: the first write of its deletion that has left it without a provisioner's
  // finalizer, and its last phase up to that write. The phase is empty if the key was removed at
  // once.
  std::optional<Write> finalized{};
  std::string final_phase{};
};

// It also holds for an object that appears without anybody's request.
inline bool IsMadeByUndo(const Life& life) {
  return life.first->is_automatic || (life.creation && life.creation->author.agent == kUndoManager);
}

class Lives {
 public:
  // `decoder` is null for plain keys. The changes in (selector.after, through] count.
  Lives(const archive::ChangeSource& source, const ObjectDecoder* decoder, const Selector& selector,
        int64_t through)
      : source_(source), decoder_(decoder), selector_(selector), through_(through) {}

  // Adds a version at the start. It counts as unchanged until its key is followed.
  const Life& Begin(const kv::KeyValue& pair);
  // Reads the changes of these keys, once each. Pointers to their lives become invalid.
  absl::Status Follow(archive::KeySet keys);
  // Before Follow: the request of this revision has deleted several keys.
  void NoteBulkDeletion(int64_t revision) { bulk_deletions_.insert(revision); }
  // Where later changes are unknown: one of them has led to `live`, which is null if it is gone.
  void Observe(const std::string& key, const nlohmann::json& live, const Life::Write& write);

  // Oldest first, and never empty.
  const std::map<std::string, std::vector<Life>, std::less<>>& by_key() const { return by_key_; }
  // May be empty.
  const std::vector<Life>& Of(std::string_view key) const;
  // Of the last read.
  const archive::Extent& extent() const { return extent_; }

 private:
  Life::Write WriteOf(const archive::Change& change, const LifeVersion& version) const;
  void Add(const archive::Change& change);
  void AddEdit(Life::Write write, VersionPtr version, Life& life);
  const PackedObject& DefinitionOf(const std::string& key, int64_t revision);

  const archive::ChangeSource& source_;
  const ObjectDecoder* const decoder_;
  const Selector& selector_;
  const int64_t through_;
  std::map<std::string, std::vector<Life>, std::less<>> by_key_;
  const std::vector<Life> none_;
  std::map<std::string, PackedObject> definitions_;
  archive::KeySet followed_;
  std::set<int64_t> bulk_deletions_;
  archive::Extent extent_;
};

}  // namespace pintle::server::undo
