// Members: the members of a JSON object, as nlohmann's ObjectType. It is a std::map, or else still
// *frozen*: a part of a FrozenText. The first access thaws one level, whose objects are frozen in
// turn. Copying, comparing and destroying a frozen object parse nothing.
//
// nlohmann reads through non-const iterators too, so reading thaws just as writing does. Thawing
// takes a lock, and so several threads may read one document, as they may any other.
#pragma once

#include <atomic>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "object/model/document/frozen_text.h"

namespace pintle::model {

// Ordered as strings are. Most member names differ in the first byte, which saves calling memcmp.
struct MemberName {
  std::string_view text;

  static bool Less(std::string_view a, std::string_view b) {
    if (a.empty() || b.empty() || a.front() == b.front()) return a < b;
    return static_cast<unsigned char>(a.front()) < static_cast<unsigned char>(b.front());
  }
  friend bool operator<(const std::string& a, MemberName b) { return Less(a, b.text); }
  friend bool operator<(MemberName a, const std::string& b) { return Less(a.text, b); }
};

// NOLINTBEGIN(readability-identifier-naming): the names are those of std::map
template <typename Key, typename Value, typename Less, typename Allocator>
class Members {
  using Map = std::map<Key, Value, Less, Allocator>;

 public:
  using key_type = Key;
  using mapped_type = Value;
  using key_compare = Less;
  using value_type = typename Map::value_type;
  using size_type = typename Map::size_type;
  using iterator = typename Map::iterator;
  using const_iterator = typename Map::const_iterator;

  Members() = default;
  // `object` is not empty.
  explicit Members(FrozenValue object)
      : text_(object.whole()), index_(object.index()), is_frozen_(true) {}
  template <typename Iterator>
  Members(Iterator first, Iterator last) : map_(first, last) {}
  Members(const Members& other) : Members(other, other.is_frozen()) {}
  Members(Members&& other) noexcept
      : map_(std::move(other.map_)),
        text_(std::move(other.text_)),
        index_(other.index_),
        is_frozen_(other.is_frozen_.exchange(false, std::memory_order_relaxed)) {}
  Members& operator=(const Members&) = delete;

  std::optional<FrozenValue> frozen() const {
    if (!is_frozen()) return std::nullopt;
    return FrozenValue(text_.get(), text_.get()->nodes() + index_);
  }

  bool empty() const { return !is_frozen() && map_.empty(); }
  size_type size() const { return map().size(); }
  size_type max_size() const { return map_.max_size(); }
  void clear() {
    is_frozen_.store(false, std::memory_order_relaxed);
    map_.clear();
  }

  iterator begin() { return map().begin(); }
  iterator end() { return map().end(); }
  const_iterator begin() const { return map().begin(); }
  const_iterator end() const { return map().end(); }
  const_iterator cbegin() const { return begin(); }
  const_iterator cend() const { return end(); }

  iterator find(std::string_view name) { return map().find(MemberName{name}); }
  const_iterator find(std::string_view name) const { return map().find(MemberName{name}); }
  size_type count(std::string_view name) const { return contains(name) ? 1 : 0; }
  bool contains(std::string_view name) const { return find(name) != end(); }
  Value& operator[](const Key& name) { return map()[name]; }

  template <typename Name, typename Made>
  std::pair<iterator, bool> emplace(Name&& name, Made&& value) {
    const std::string_view text(name);
    const iterator next = map().lower_bound(MemberName{text});
    if (next != map_.end() && next->first == text) return {next, false};
    return {map_.emplace_hint(next, std::forward<Name>(name), std::forward<Made>(value)), true};
  }
  template <typename... Arguments>
  iterator emplace_hint(const_iterator next, Arguments&&... arguments) {
    return map().emplace_hint(next, std::forward<Arguments>(arguments)...);
  }
  iterator try_emplace(const_iterator next, Key name) {
    return map().try_emplace(next, std::move(name));
  }
  std::pair<iterator, bool> insert(const value_type& member) { return map().insert(member); }
  template <typename Iterator>
  void insert(Iterator first, Iterator last) {
    map().insert(first, last);
  }
  iterator erase(iterator member) { return map().erase(member); }
  iterator erase(iterator first, iterator last) { return map().erase(first, last); }
  size_type erase(const Key& name) { return map().erase(name); }

  friend void erase_if(Members& members, auto is_unwanted) {
    std::erase_if(members.map(), is_unwanted);
  }
  bool operator==(const Members& other) const;
  std::partial_ordering operator<=>(const Members& other) const;

 private:
  Members(const Members& other, bool is_frozen)
      : map_(is_frozen ? Map() : other.map_),
        text_(is_frozen ? other.text_.get() : nullptr),
        index_(other.index_),
        is_frozen_(is_frozen) {}

  bool is_frozen() const { return is_frozen_.load(std::memory_order_acquire); }
  Map& map() const {
    if (is_frozen()) [[unlikely]]
      Thaw();
    return map_;
  }
  void Thaw() const;

  mutable Map map_;
  FrozenText::Ptr text_;  // kept after thawing: another thread may be reading it
  uint32_t index_ = 0;    // of its node
  mutable std::atomic<bool> is_frozen_ = false;
};
// NOLINTEND(readability-identifier-naming)

}  // namespace pintle::model
