// FrozenText: a JSON text with the place of each of its values, so that a part of it can be read,
// compared or written out without building a document.
//
// It accepts only what AppendJson writes: no spaces, members in order, each string and number in
// its one spelling. Writing a part back therefore gives the same bytes as parsing and writing it.
// Immutable, and shared by the documents that were made of it; any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace pintle::model {

class FrozenText {
 public:
  // The nodes of a value's members or items follow its own.
  struct Node {
    uint32_t begin, end;
    uint32_t count;  // of nodes, with itself
    uint32_t name_size : 22;
    uint32_t depth : 8;  // 0 for a scalar
    uint32_t name_is_escaped : 1;
    uint32_t is_escaped : 1;
    mutable const void* proof;  // see FrozenValue::Holds
  };

  // Counts its owners in the text, so that every object of a document pays only for one pointer.
  class Ptr {
   public:
    Ptr() = default;
    explicit Ptr(const FrozenText* text) : text_(text) {
      if (text_ != nullptr) text_->owners_.fetch_add(1, std::memory_order_relaxed);
    }
    Ptr(Ptr&& other) noexcept : text_(std::exchange(other.text_, nullptr)) {}
    Ptr& operator=(Ptr&& other) noexcept {
      std::swap(text_, other.text_);
      return *this;
    }
    ~Ptr() {
      if (text_ != nullptr) text_->Release();
    }
    const FrozenText* get() const { return text_; }

   private:
    const FrozenText* text_ = nullptr;
  };

  // Null: `json` is in another form, is nested deeper than `max_depth`, or has so many small values
  // that the nodes would take more than four times its size. The outermost object's members may be
  // in any order, and may repeat.
  static Ptr Scan(std::string_view json, int max_depth);

  const char* data() const { return text_.data(); }
  const Node* nodes() const { return nodes_.get(); }
  std::mutex& thawing() const { return thawing_; }  // held while one of its objects is parsed

 private:
  FrozenText() = default;
  void Release() const;

  std::string text_;
  std::unique_ptr<Node[]> nodes_;
  mutable std::atomic<uint32_t> owners_ = 0;
  // Not for ABSL_GUARDED_BY: a thawed object is published by its atomic flag, and read without
  // this.
  mutable std::mutex thawing_;
};

// One value of a FrozenText, which outlives this. It is also the iterator over its siblings.
class FrozenValue {
 public:
  FrozenValue(const FrozenText* text, const FrozenText::Node* node) : text_(text), node_(node) {}

  std::string_view text() const { return {first(), size_t{node_->end - node_->begin}}; }
  bool is_object() const { return *first() == '{'; }
  bool is_array() const { return *first() == '['; }
  bool is_structured() const { return node_->depth > 0; }
  bool is_string() const { return *first() == '"'; }
  bool is_null() const { return *first() == 'n'; }
  bool has_parts() const { return node_->count > 1; }
  size_t values() const { return node_->count; }  // at any depth, with itself
  int depth() const { return node_->depth; }

  std::string_view escaped_name() const {
    return {first() - 2 - node_->name_size, node_->name_size};
  }
  // Of a member, and of a string. Escapes are resolved in `buffer`, which the result may point to.
  std::string_view name(std::string& buffer) const {
    return node_->name_is_escaped != 0 ? Unescape(escaped_name(), buffer) : escaped_name();
  }
  std::string_view string(std::string& buffer) const {
    const std::string_view written(first() + 1, node_->end - node_->begin - 2);
    return node_->is_escaped != 0 ? Unescape(written, buffer) : written;
  }

  // Whether `check()` is true. A success is remembered under `claim`, an address that stands for
  // the property and outlives the text. It says nothing about where the value is, so it stays true
  // wherever a patch copies or moves it.
  template <typename Check>
  bool Holds(const void* claim, Check check) const {
    const std::atomic_ref<const void*> proof(node_->proof);
    if (proof.load(std::memory_order_relaxed) == claim) return true;
    if (!check()) return false;
    proof.store(claim, std::memory_order_relaxed);
    return true;
  }

  // Its members or items.
  FrozenValue begin() const { return {text_, node_ + 1}; }
  FrozenValue end() const { return {text_, node_ + node_->count}; }
  size_t size() const;
  std::optional<FrozenValue> Find(std::string_view member_name) const;  // of an object

  FrozenValue operator*() const { return *this; }
  FrozenValue& operator++() {
    node_ += node_->count;
    return *this;
  }
  bool operator==(const FrozenValue& other) const { return node_ == other.node_; }

  const FrozenText* whole() const { return text_; }
  uint32_t index() const { return static_cast<uint32_t>(node_ - text_->nodes()); }

  static std::string_view Unescape(std::string_view written, std::string& buffer);

 private:
  const char* first() const { return text_->data() + node_->begin; }

  const FrozenText* text_;
  const FrozenText::Node* node_;
};

}  // namespace pintle::model
