// Lives: what became of some objects or plain keys after a revision. A name has one life from each
// creation to its removal. Blocks. Memory: one version for each change of author.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/archive/reader/change_source.h"
#include "server/cli/past/object_decoder.h"

namespace pintle::server::cli {

struct LifeVersion {
  // `decoder` is null for a plain key.
  LifeVersion(const kv::KeyValue& pair, const ObjectDecoder* decoder);

  // Apart from the status and the identity.
  bool HasContentOf(const LifeVersion& other) const;
  // It has got its volume, claim or node since. Reversing that would lose data, or be rejected.
  bool IsBoundUnlike(const LifeVersion& earlier) const;
  // Helm marks a release's record before it deletes anything else.
  bool IsBeingDeleted() const;
  // No undo creates it, so it does not matter who changed it.
  bool IsSkipped() const;

  nlohmann::json object;  // null: a plain key, or `problem`
  std::string value;      // only then
  kv::LeaseId lease;
  std::string lost_field;
  absl::Status problem;
};

// What a selection with --since says about a write.
enum class WriteMark : uint8_t { kNone, kSelected, kConsequence, kUnknownAuthor };
using WriteMarks = std::map<std::pair<std::string, int64_t>, WriteMark>;  // by key and revision

struct Life {
  struct Write {
    int64_t revision = 0;
    absl::Time time;
    std::string author;  // empty: unknown
    WriteMark mark = WriteMark::kNone;
    bool is_automatic = false;  // by a controller or an undo, so nobody's decision
  };
  // The first of one author's consecutive edits.
  struct Edit : Write {
    std::shared_ptr<const LifeVersion> before;
  };
  struct FormerOwner {
    nlohmann::json reference;
    int64_t until = 0;
  };

  std::string key;
  std::shared_ptr<const LifeVersion> first;
  std::shared_ptr<const LifeVersion> last;  // before its deletion began
  std::optional<Write> creation{};          // nullopt: it existed at the start
  std::vector<Edit> edits{};
  std::optional<Write> deletion{};  // its beginning
  int64_t removed = INT64_MAX;
  std::vector<FormerOwner> former_owners{};
};

class Lives {
 public:
  // `decoder` is null for plain keys. The changes in (after, through] count.
  Lives(const archive::ChangeSource& source, const ObjectDecoder* decoder, int64_t after,
        int64_t through, WriteMarks marks = {})
      : source_(source),
        decoder_(decoder),
        after_(after),
        through_(through),
        marks_(std::move(marks)) {}

  // Adds a version at the start. It counts as unchanged until its key is followed.
  const Life& Begin(const kv::KeyValue& pair);
  // Reads the changes of these keys, once each. Pointers to their lives become invalid.
  absl::Status Follow(archive::KeySet keys);

  // Oldest first, and never empty.
  const std::map<std::string, std::vector<Life>, std::less<>>& by_key() const { return by_key_; }
  // May be empty.
  const std::vector<Life>& Of(std::string_view key) const;
  // Of the last read.
  const archive::Extent& extent() const { return extent_; }

 private:
  void Add(const archive::Change& change);

  const archive::ChangeSource& source_;
  const ObjectDecoder* const decoder_;
  const int64_t after_;
  const int64_t through_;
  const WriteMarks marks_;
  std::map<std::string, std::vector<Life>, std::less<>> by_key_;
  const std::vector<Life> none_;
  archive::KeySet followed_;
  archive::Extent extent_;
};

// "Deployment/web", or its key.
std::string LabelOfLife(const Life& life);
// A role or a binding.
bool GrantsAccess(const Life& life);
// "NAMESPACE/NAME" of the Helm release that has the object, or whose record it is; or empty.
std::string HelmReleaseOf(const nlohmann::json& object);

}  // namespace pintle::server::cli
