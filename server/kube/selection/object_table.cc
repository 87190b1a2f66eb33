#include "server/kube/selection/object_table.h"

#include <algorithm>
#include <queue>
#include <utility>

#include "object/model/document/selectors.h"

namespace pintle::server::kube {
namespace {

// Overheads of the containers and the allocator.
constexpr size_t kObjectBytes = 120;
constexpr size_t kValuesBytes = 72;
constexpr size_t kPostingBytes = 12;
constexpr size_t kPostedValueBytes = 112;

// A selector with more equality requirements than this is narrowed by its first ones.
constexpr size_t kMaxPostingsPerFind = 4;

size_t BytesOfValues(const ValuesPtr& values) {
  return values == nullptr ? 0 : kValuesBytes + values->bytes();
}

// Partial values are posted under this for the keys that they lack. No JSON string equals it.
constexpr char kUnknownPosted[] = "\xff";

std::optional<std::string_view> ValueIn(const ValuesPtr& values, std::string_view key) {
  if (values == nullptr) return std::nullopt;
  return values->is_partial() ? values->Find(key).value_or(kUnknownPosted) : values->Find(key);
}

}  // namespace

ObjectState ObjectTable::Put(std::string_view key, int64_t mod_revision, ValuesPtr& values) {
  auto found = objects_.find(key);
  const bool existed = found != objects_.end();
  if (!existed) {
    auto object = std::make_unique<Object>(Object{std::string(key), 0, nullptr});
    all_.insert(all_.end(), object.get());
    const std::string_view own_key = object->key;
    found = objects_.emplace(own_key, std::move(object)).first;
    bytes_ += kObjectBytes + key.size();
  }
  Object& object = *found->second;
  ObjectState before{existed, object.values};
  object.mod_revision = mod_revision;
  if (values != nullptr && before.values != nullptr && *values == *before.values) {
    values = before.values;
    return before;
  }
  if (before.is_opaque()) opaque_.erase(&object);
  if (values == nullptr) opaque_.insert(&object);
  SetValues(object, values);
  return before;
}

ValuesPtr ObjectTable::ValuesAt(std::string_view key) const {
  const auto found = objects_.find(key);
  return found == objects_.end() ? nullptr : found->second->values;
}

bool ObjectTable::LacksValues(std::string_view key, int64_t mod_revision) const {
  const auto found = objects_.find(key);
  return found != objects_.end() && found->second->mod_revision == mod_revision &&
         found->second->values == nullptr;
}

ObjectState ObjectTable::Remove(std::string_view key) {
  const auto found = objects_.find(key);
  if (found == objects_.end()) return {};
  const std::unique_ptr<Object> object = std::move(found->second);
  objects_.erase(found);
  ObjectState before{true, object->values};
  SetValues(*object, nullptr);
  opaque_.erase(object.get());
  all_.erase(object.get());
  bytes_ -= kObjectBytes + object->key.size();
  return before;
}

void ObjectTable::SetValues(Object& object, ValuesPtr values) {
  for (auto& [key, postings] : postings_) {
    const std::optional<std::string_view> before = ValueIn(object.values, key);
    const std::optional<std::string_view> after = ValueIn(values, key);
    if (before == after) continue;
    if (before) Unpost(*postings, *before, object);
    if (after) Post(*postings, *after, object);
  }
  bytes_ += BytesOfValues(values) - BytesOfValues(object.values);
  object.values = std::move(values);
}

void ObjectTable::Post(Postings& postings, std::string_view value, const Object& object) {
  Objects& objects = postings.by_value[std::string(value)];
  const size_t bytes = kPostingBytes + (objects.empty() ? kPostedValueBytes + value.size() : 0);
  objects.insert(objects.end(), &object);
  postings.bytes += bytes;
  bytes_ += bytes;
}

void ObjectTable::Unpost(Postings& postings, std::string_view value, const Object& object) {
  const auto found = postings.by_value.find(std::string(value));
  found->second.erase(&object);
  size_t bytes = kPostingBytes;
  if (found->second.empty()) {
    postings.by_value.erase(found);
    bytes += kPostedValueBytes + value.size();
  }
  postings.bytes -= bytes;
  bytes_ -= bytes;
}

const ObjectTable::Postings& ObjectTable::PostingsOf(const std::string& key) {
  auto found = postings_.find(key);
  if (found == postings_.end()) {
    if (!IsFieldKey(key)) EvictLabelPostings();
    found = postings_.emplace(key, std::make_unique<Postings>()).first;
    for (const Object* object : all_) {
      if (const auto value = ValueIn(object->values, key)) Post(*found->second, *value, *object);
    }
  }
  found->second->last_use = ++uses_;
  return *found->second;
}

void ObjectTable::EvictLabelPostings() {
  size_t labels = 0;
  auto oldest = postings_.end();
  for (auto each = postings_.begin(); each != postings_.end(); ++each) {
    if (IsFieldKey(each->first)) continue;
    if (labels++ == 0 || each->second->last_use < oldest->second->last_use) oldest = each;
  }
  if (labels < kMaxLabelPostings) return;
  bytes_ -= oldest->second->bytes;
  postings_.erase(oldest);
}

std::vector<const ObjectTable::Objects*> ObjectTable::Narrowest(Requirements requirements) {
  static_assert(kMaxPostingsPerFind <= kMaxLabelPostings, "a Find must not evict its own postings");
  std::vector<const Objects*> best = {&all_};
  size_t best_size = all_.size();
  size_t considered = 0;
  for (const LabelSelector::Requirement& requirement : requirements) {
    if (requirement.op != LabelSelector::Operator::kIn) continue;
    if (++considered > kMaxPostingsPerFind) break;
    const Postings& postings = PostingsOf(requirement.key);
    std::vector<const Objects*> sets = {&opaque_};
    size_t size = opaque_.size();
    const auto add = [&](const std::string& value) {
      const auto found = postings.by_value.find(value);
      if (found == postings.by_value.end()) return;
      sets.push_back(&found->second);
      size += found->second.size();
    };
    std::ranges::for_each(requirement.values, add);
    if (std::ranges::count(requirement.values, kUnknownPosted) == 0) add(kUnknownPosted);
    if (size >= best_size) continue;
    best = std::move(sets);
    best_size = size;
  }
  return best;
}

Candidates ObjectTable::Find(Requirements requirements, const kv::KeyRange& range, size_t limit) {
  struct Cursor {
    Objects::const_iterator at, end;
    bool operator<(const Cursor& other) const { return (*other.at)->key < (*at)->key; }
  };
  std::priority_queue<Cursor> cursors;  // the smallest key on top
  for (const Objects* set : Narrowest(requirements)) {
    const Cursor cursor{set->lower_bound(std::string_view(range.key)), set->end()};
    if (cursor.at != cursor.end) cursors.push(cursor);
  }
  const size_t max_examined = std::max<size_t>(kMaxExamined / (1 + requirements.size() / 4), 1);
  Candidates found;
  for (size_t examined = 0; !cursors.empty(); ++examined) {
    Cursor cursor = cursors.top();
    cursors.pop();
    const Object& object = **cursor.at;
    if (!range.Contains(object.key)) break;
    const bool may_match = object.values == nullptr || object.values->Satisfy(requirements);
    if (examined == max_examined || (may_match && found.sorted.size() == limit)) {
      found.next_key = object.key;
      break;
    }
    const bool is_sure = object.values != nullptr && !object.values->is_partial();
    if (may_match) found.sorted.push_back({object.key, is_sure ? object.mod_revision : 0});
    if (++cursor.at != cursor.end) cursors.push(cursor);
  }
  return found;
}

}  // namespace pintle::server::kube
