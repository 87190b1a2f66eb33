// AppendJson: a document as compact text.
//
// The same text as nlohmann's dump() with its `replace` handler, in a fraction of the time: names
// and nearly all strings of objects are plain, and copied whole. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "object/model/document/json.h"

namespace pintle::model {

void AppendJson(const Json& value, std::string& out);
void AppendJsonString(std::string_view text, std::string& out);  // with its quotation marks

// Appends object[name], and thaws nothing. False: there is no such member.
bool AppendJsonMember(const Json& object, std::string_view name, std::string& out);

// The whole as a text of its own.
std::string Dump(const Json& value);

}  // namespace pintle::model
