// HistoryRows: keeps the newest rows of `pintle history`, folds consequences into them, and groups
// them by command.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "server/undo/history/history.h"
#include "server/undo/history/recent_map.h"

namespace pintle::server::undo {

class HistoryRows {
 public:
  HistoryRows(HistoryListing::Form form, const ChangeSelection& selection,
              const ObjectDecoder& decoder, const HistoryOptions& options)
      : form_(form),
        selection_(selection),
        decoder_(decoder),
        options_(options),
        groups_(selection.keys, options.advised_flags) {}

  // In order.
  void Add(const ObjectChange& change);
  // For a change that the selection leaves out. It may still show what a listed one is part of.
  void AddUnlisted(const ObjectChange& change);
  bool empty() const { return rows_.empty(); }
  // With a note if rows were cut. `source` is that of the changes.
  HistoryListing Take(const archive::ChangeSource& source);

 private:
  // The row that shows the change with this ID, or has it folded in. Null: there is none.
  HistoryRow* RowOf(int64_t change_id);
  void NoteLastChange(const std::string& key, int64_t row);
  void ForgetLastChange(const std::string& key);
  bool FoldIntoCause(const ObjectChange& change);
  bool FoldIntoRequest(const ObjectChange& change);
  void FoldSweep(const HistoryRow& newest);
  void AddCompanion(const ChangeHeader& change, HistoryRow& row);
  void DropOne();
  void AddDetails(const ObjectChange& change, HistoryRow& row) const;

  const HistoryListing::Form form_;
  const ChangeSelection& selection_;
  const ObjectDecoder& decoder_;
  const HistoryOptions& options_;
  CommandGroups groups_;
  std::map<int64_t, HistoryRow> rows_;   // by the change's ID
  RecentMap<int64_t> row_of_companion_;  // likewise
  // The newest row of a request that deletes several keys.
  int64_t bulk_row_ = 0;
  // The rows of each sweep: one command's deletions of one type in one namespace.
  RecentMap<std::vector<int64_t>> sweeps_;
  // For kLastChanges: the row of each key, the reverse, and hashes of the keys that were cut. A row
  // has several keys if one request has deleted them. Take makes companions of those that are left.
  std::map<std::string, int64_t> row_of_key_;
  std::map<int64_t, std::set<std::string_view>> keys_of_row_;  // they refer to row_of_key_
  std::unordered_set<uint64_t> cut_keys_;
  // They are cut first, or a CronJob would push out what people did.
  std::deque<int64_t> rows_of_components_;
  int64_t cut_of_components_ = 0;
  int64_t cut_of_others_ = 0;
};

}  // namespace pintle::server::undo
