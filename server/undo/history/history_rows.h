// HistoryRows: keeps the newest rows of `pintle history`, folds consequences into them, and groups
// them by command.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "server/undo/history/history.h"
#include "server/undo/history/recent_map.h"

namespace pintle::server::undo {

class HistoryRows {
 public:
  HistoryRows(History::Form form, const Selection& selection, const ObjectDecoder& decoder,
              const HistoryOptions& options)
      : form_(form), selection_(selection), decoder_(decoder), options_(options) {}

  // In order.
  void Add(const ObjectChange& change);
  bool empty() const { return rows_.empty(); }
  // With a note if rows were cut.
  History Take();

 private:
  bool FoldIntoCause(const ObjectChange& change);
  void DropOne();
  void AddToGroup(HistoryRow& row);
  void AddDetails(const ObjectChange& change, HistoryRow& row) const;

  const History::Form form_;
  const Selection& selection_;
  const ObjectDecoder& decoder_;
  const HistoryOptions& options_;
  std::map<int64_t, HistoryRow> rows_;              // by the change's ID
  std::map<std::string, int64_t> row_of_key_;       // for kLastChanges
  RecentMap<std::shared_ptr<ChangeGroup>> groups_;  // each author's last
  // They are cut first, or a CronJob would push out what people did.
  std::deque<int64_t> rows_of_components_;
  int64_t cut_of_components_ = 0;
  int64_t cut_of_others_ = 0;
};

}  // namespace pintle::server::undo
