// The cells of a table's row. A cell that shows an age holds the time that it counts from, so that
// a row stays valid for as long as its object does, and can be cached. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "object/model/document/json.h"

namespace pintle::model {

// Shows the age of `since` between two texts, as in "3 (5m ago)".
Json AgeCell(absl::Time since, std::string before = "", std::string after = "");

// The cells as a JSON array that lacks its ages.
std::string PackCells(const std::vector<Json>& cells);
// Appends that array with the ages at `now`.
void AppendCellsAt(std::string_view packed, absl::Time now, std::string& out);

// The same array as a document.
Json CellsAt(const std::vector<Json>& cells, absl::Time now);

}  // namespace pintle::model
