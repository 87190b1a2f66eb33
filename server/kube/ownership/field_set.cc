#include "server/kube/ownership/field_set.h"

#include "server/kube/openapi/decode.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/openapi/json_scan.h"
#include "server/kube/openapi/json_write.h"

namespace pintle::server::kube::ownership {
namespace {

constexpr const char* kSelf = ".";

size_t ChildrenOf(const FieldSet& node) { return node.size() - node.count(kSelf); }

std::string UnescapedElement(std::string_view quoted) {
  const std::string_view inner = quoted.substr(1, quoted.size() - 2);
  if (inner.find('\\') == std::string_view::npos) return std::string(inner);
  absl::StatusOr<Json> parsed = ParseJsonBody(quoted, nullptr);
  return parsed.ok() ? std::move(parsed->get_ref<std::string&>()) : std::string(inner);
}

// One level of a node that is text.
FieldSet Opened(const FieldSet& node) {
  std::string text = Dump(node);
  const PaddedJson padded(text);
  FieldSet opened = Json::object();
  for (const char* at = padded.begin(); *at != '}';) {
    const char* const child = FindJsonStringEnd(at + 2) + 2;
    const char* const next = SkipFieldSet(child, padded.end());
    opened[UnescapedElement({at + 1, child - 1})] = FieldSetAsText({child, next});
    at = next;
  }
  return opened;
}

void Open(FieldSet& node) {
  if (node.is_binary()) node = Opened(node);
}

// Writes down whether the node's own path is in the set. False: nothing is left of the node.
bool SettleNode(FieldSet& node, bool member) {
  if (ChildrenOf(node) == 0) {
    node.erase(kSelf);
    return member;
  }
  if (member) {
    node[kSelf] = Json::object();
  } else {
    node.erase(kSelf);
  }
  return true;
}

void AddNode(FieldSet& node, const FieldSet& more) {
  if (more.is_binary()) return AddNode(node, Opened(more));
  Open(node);
  const bool member = IsMember(node) || IsMember(more);
  Add(node, more);
  SettleNode(node, member);
}

bool RemoveNode(FieldSet& node, const FieldSet& gone) {
  Open(node);
  const bool member = IsMember(node) && !IsMember(gone);
  Remove(node, gone);
  return SettleNode(node, member);
}

void VisitBelow(const FieldSet& node, const std::string& prefix,
                const std::function<void(const std::string&)>& visit) {
  for (const auto& [element, child] : node.items()) {
    if (element != kSelf && IsMember(child)) visit(prefix + ElementText(element));
  }
  for (const auto& [element, child] : node.items()) {
    if (element != kSelf && !child.empty()) VisitBelow(child, prefix + ElementText(element), visit);
  }
}

// The values within elements are not looked into: one that is none matches no field.
bool IsElement(std::string_view element) {
  if (element.size() < 3 || element[1] != ':') return element == "f:";
  switch (element[0]) {
    case 'f':
    case 'v':
      return true;
    case 'k':
      return element[2] == '{' && element.back() == '}';
    case 'i':
      return element.find_first_not_of("0123456789", 2) == std::string::npos;
    default:
      return false;
  }
}

bool IsTree(const Json& json, int depth) {
  if (!json.is_object() || depth > kMaxJsonDepth) return false;
  for (const auto& [element, child] : json.items()) {
    if (element == kSelf ? !child.is_object() : !IsElement(element) || !IsTree(child, depth + 1))
      return false;
  }
  return true;
}

}  // namespace

bool IsMember(const FieldSet& node) { return node.empty() || node.contains(kSelf); }

void Add(FieldSet& set, const FieldSet& more) {
  if (more.is_binary()) return Add(set, Opened(more));
  Open(set);
  for (const auto& [element, child] : more.items()) {
    if (element == kSelf) continue;
    const auto found = set.find(element);
    if (found == set.end()) {
      set.emplace(element, child);
    } else {
      AddNode(*found, child);
    }
  }
}

void Remove(FieldSet& set, const FieldSet& gone) {
  if (!gone.empty()) Open(set);
  for (const auto& [element, child] : gone.items()) {
    if (element == kSelf) continue;
    const auto found = set.find(element);
    if (found != set.end() && !RemoveNode(*found, child)) set.erase(found);
  }
}

FieldSet Common(const FieldSet& left, const FieldSet& right) {
  FieldSet common = Json::object();
  for (const auto& [element, child] : left.items()) {
    const auto found = right.find(element);
    if (element == kSelf || found == right.end()) continue;
    FieldSet below = Common(child, *found);
    if (SettleNode(below, IsMember(child) && IsMember(*found)))
      common.emplace(element, std::move(below));
  }
  return common;
}

void RemoveBranches(FieldSet& set, const FieldSet& gone) {
  for (const auto& [element, child] : gone.items()) {
    const auto found = set.find(element);
    if (element == kSelf || found == set.end()) continue;
    if (IsMember(child)) {
      set.erase(found);
      continue;
    }
    const bool member = IsMember(*found);
    RemoveBranches(*found, child);
    if (!SettleNode(*found, member)) set.erase(found);
  }
}

std::string ElementText(std::string_view element) {
  const std::string value(element.substr(2));
  if (element[0] == 'f') return "." + value;
  if (element[0] == 'i') return "[" + value + "]";
  if (element[0] == 'v') return "[=" + value + "]";
  const Json keys = ParseBoundedJson(value);
  if (!keys.is_object()) return "[" + value + "]";
  std::string text;
  for (const auto& [name, key] : keys.items())
    text += (text.empty() ? "" : ",") + name + "=" + Dump(key);
  return "[" + text + "]";
}

void ForEachPath(const FieldSet& set, const std::function<void(const std::string&)>& visit) {
  VisitBelow(set, "", visit);
}

bool IsFieldSet(const Json& json) { return json.is_binary() || IsTree(json, 0); }

const char* SkipFieldSet(const char* at, const char* end) {
  constexpr int kMaxDepth = kMaxJsonDepth / 2;  // the parser judges what is near its limit
  if (*at++ != '{') return nullptr;
  for (int depth = 1; depth > 0;) {
    if (*at == '}') {
      ++at;
      if (--depth > 0 && *at == ',' && *++at != '"') return nullptr;
      if (depth > 0 && at[-1] == '}' && *at != '}') return nullptr;
      continue;
    }
    if (at >= end || *at != '"' || ++depth > kMaxDepth) return nullptr;
    const std::string_view element(at + 1, FindJsonStringEnd(at + 1));
    at += element.size() + 2;
    if (at >= end || at[0] != ':' || at[1] != '{' || (element != kSelf && !IsElement(element)))
      return nullptr;
    at += 2;
  }
  return at;
}

FieldSet FieldSetAsText(std::string_view text) {
  return text == "{}" ? Json::object() : WrittenJson(text);
}

}  // namespace pintle::server::kube::ownership
