// SchemaParser: the text of schema/definitions/*.schema to Definitions.
//
// Grammar, one thing per line; '#' at the start of a line is a comment:
//   package <definition prefix> <API group, "-" for core> <version> [like <version> <Kind>…]
//                           `like`: has these kinds of another version, and what they are made of,
//                           under names of its own; types that follow take the place of theirs
//   type <Name> [kind] [map=atomic] [either] [: description]
//                           `kind`: has apiVersion and kind of its own; `either`: schema.h
//     <field>[!] <type> [attribute…] [: description]          '!': required
// Types: string bool int32 int64 number quantity intorstring time microtime bytes raw, <Name> of
// this package, <package>.<Name> of another ("meta.ObjectMeta"), []<type>, map[<type>] (keys are
// strings), map[[]string]. Attributes: strategy=<patch strategy> key=<merge key>
// list=atomic|map|set listkeys=<a,b> map=atomic|granular (granular: though its type is atomic)
// default=<JSON or a word> pb=<number>[.<number>…][?], which is the field's number in protobuf, in
// embedded messages behind the points, and '?': a zero there is told from nothing; and the rules of
// field_rules.h.
// History, of a field or a kind, in minor versions of Kubernetes (History in schema.h): since=34
// on=35 removed=37 alpha; gate=<feature gate>, which tests/lib/kube_apiserver.py switches
// on in an older kube-apiserver; and of a kind stored=<version,…>. Used once at start; an error
// names the line.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

class SchemaParser {
 public:
  absl::Status ParseText(std::string_view text);
  // Resolves references, makes the list kinds; the parser is used up.
  absl::StatusOr<Schema> Finish();

 private:
  // A field whose type's name waits for all texts to be read.
  struct Reference {
    Definition* owner;
    std::string field;
    std::string target;  // as written: "meta.ObjectMeta", or "PodSpec" of the owner's package
  };
  // A package whose kinds are those of another version.
  struct Likeness {
    std::string from, to;  // "io.k8s.api.policy.v1"
    std::string group, version;
    std::vector<std::string> kinds;
  };

  absl::Status ParseLine(std::string_view line);
  absl::Status ParsePackage(const std::vector<std::string>& words);
  absl::Status ParseType(const std::vector<std::string>& words, std::string description);
  absl::Status ParseField(const std::vector<std::string>& words, std::string description);
  absl::Status ParseFieldType(std::string_view text, Field& field);
  absl::Status Add(std::unique_ptr<Definition> definition);
  absl::Status CopyKinds(const Likeness& likeness);
  absl::StatusOr<Definition*> CopyType(const Likeness& likeness, const std::string& name);
  absl::Status Resolve();
  void AddListKinds();

  std::string package_, alias_, group_, version_;
  Definition* current_ = nullptr;
  std::vector<std::unique_ptr<Definition>> definitions_;
  std::map<std::string, Definition*, std::less<>> by_name_;
  std::map<std::string, Definition*, std::less<>> by_alias_;  // "core.Pod": of its first version
  std::vector<Reference> references_;
  std::vector<Likeness> likenesses_;
};

}  // namespace pintle::model
