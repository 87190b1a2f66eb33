// The output of `pintle history`. Names, keys and values are escaped: any client may have chosen
// them. Pure.
#pragma once

#include <string>

#include "server/undo/history/history.h"

namespace pintle::server::cli {

std::string HistoryText(const undo::HistoryListing& history, const undo::ObjectKeys& keys,
                        bool shows_values);
// docs/formats/json-output.md describes its fields.
nlohmann::json HistoryJson(const undo::HistoryListing& history, const undo::ObjectKeys& keys);
nlohmann::json JsonOfKey(const std::string& key, const undo::ObjectKeys& keys);

}  // namespace pintle::server::cli
