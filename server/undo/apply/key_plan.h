// KeyPlan: what an undo will do with each plain key, and later how far it has come. It takes about
// 35 bytes for a key besides the key and its value, since a prefix may have millions. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/undo/apply/live_store.h"
#include "server/undo/apply/undo_row.h"

namespace pintle::server::undo {

class KeyPlan {
 public:
  // In the order of the keys. `write` is kept only if the row needs it.
  void Add(const UndoRow& row, const ConditionalWrite& write);

  size_t size() const { return entries_.size(); }
  UndoAction ActionAt(size_t i) const { return entries_[i].action; }
  UndoRow RowAt(size_t i) const;
  // Its views last as long as the plan.
  ConditionalWrite WriteAt(size_t i) const;
  void NoteWritten(size_t i);
  void NoteChangedMeanwhile(size_t i) { entries_[i].was_changed = true; }

  std::string heading;
  std::vector<std::string> warnings;
  bool misses_changes = false;  // the selection may have more than the rows

 private:
  struct Entry {
    const char* bytes = nullptr;  // in `blocks_`
    uint32_t size = 0;
    uint32_t remark = 0;  // in `remarks_`
    UndoAction action = UndoAction::kCreate;
    bool is_partial = false;
    bool is_unwanted = false;
    bool was_changed = false;
  };
  using Remark = std::pair<std::string, FieldNotes>;  // a row's note and conflicts
  struct Fields {
    ConditionalWrite write;
    int64_t revision = 0;
  };

  Fields FieldsAt(size_t i) const;

  std::deque<Entry> entries_;
  std::deque<std::string> blocks_;  // none outgrows its capacity, so their bytes never move
  // Most keys have the same remark, so each is kept once.
  std::map<Remark, uint32_t> index_of_remark_;
  std::vector<const Remark*> remarks_;
};

}  // namespace pintle::server::undo
