// What the tests of kinds share: a row by its kind, an object as a client would send it, and tables
// of what is filled in, refused and printed.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "object/model/codec/decode.h"
#include "object/model/kinds/cells.h"
#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

inline const Resource& Row(std::string_view kind) {
  for (const Resource& row : AllResources()) {
    if (row.kind == kind) return row;
  }
  ADD_FAILURE() << "no row for " << kind;
  return AllResources().front();
}

// Parsed, decoded and defaulted, as the machinery does it before it looks closer.
inline Json Arrive(std::string_view kind, std::string_view text) {
  const Resource& row = Row(kind);
  Json object = Json::parse(text);
  const absl::Status status = DecodeObject(*BuiltInSchema().Find(row.definition), object, nullptr);
  EXPECT_TRUE(status.ok()) << std::string(status.message());
  row.set_defaults(object);
  return object;
}

// "field: message" of everything that validation finds.
inline std::vector<std::string> Problems(std::string_view kind, const Json& object,
                                         const Json* old = nullptr) {
  FieldErrors errors;
  Row(kind).validate(object, old, errors);
  std::vector<std::string> texts;
  for (const FieldError& error : errors) texts.push_back(error.field + ": " + error.message);
  return texts;
}

using Lines = std::vector<std::string>;

// The object as it is kept after a create, named "n" unless it says otherwise.
inline Json Created(std::string_view kind, std::string_view text) {
  Json object = Arrive(kind, text);
  Json& metadata = object["metadata"];
  if (!metadata.contains("name")) metadata["name"] = "n";
  metadata["uid"] = "u";
  Row(kind).prepare_for_create(object, absl::FromUnixSeconds(1'700'000'000));
  return object;
}

struct PatchCase {
  const char* patch;  // merge patch on the base of the table
  Lines problems;
};

// Creates of `base` with each change.
inline void ExpectProblems(std::string_view kind, const char* base,
                           const std::vector<PatchCase>& changes) {
  for (const PatchCase& change : changes) {
    Json sent = Json::parse(base);
    sent.merge_patch(Json::parse(change.patch));
    EXPECT_THAT(Problems(kind, Created(kind, sent.dump())),
                ::testing::UnorderedElementsAreArray(change.problems))
        << change.patch;
  }
}

// Updates of `base`, which is kept.
inline void ExpectUpdateProblems(std::string_view kind, const char* base,
                                 const std::vector<PatchCase>& changes) {
  const Json old = Created(kind, base);
  for (const PatchCase& change : changes) {
    Json sent = old;
    sent.merge_patch(Json::parse(change.patch));
    const Json changed = Arrive(kind, sent.dump());
    EXPECT_THAT(Problems(kind, changed, &old),
                ::testing::UnorderedElementsAreArray(change.problems))
        << change.patch;
  }
}

// What is filled in is a merge patch on what was sent, and filled in once.
inline void ExpectDefaults(std::string_view kind, const char* sent, const char* filled_in) {
  const Json object = Arrive(kind, sent);
  Json expected = Json::parse(sent);
  expected.merge_patch(Json::parse(filled_in));
  EXPECT_EQ(object.dump(1), expected.dump(1)) << kind;
  Json again = object;
  Row(kind).set_defaults(again);
  EXPECT_EQ(again.dump(1), object.dump(1)) << kind;
}

// The cells of an object that was created five minutes ago and is named "n".
inline Lines CellsOf(std::string_view kind, const char* text) {
  const absl::Time now = absl::FromUnixSeconds(1'700'000'000);
  Json object = Json::parse(text);
  object["metadata"]["name"] = "n";
  object["metadata"]["creationTimestamp"] = "2023-11-14T22:08:20Z";
  Lines cells;
  for (const Json& cell : CellsAt(Row(kind).row(object), now)) {
    cells.push_back(cell.is_string() ? cell.get<std::string>() : cell.dump());
  }
  return cells;
}

}  // namespace pintle::model
