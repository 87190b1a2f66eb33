// SharedMap: an ordered map by name whose copies share their memory.
//
// It is an AVL tree of immutable nodes. A copy costs O(1), and a change replaces the O(log n) nodes
// on its path, so no other copy sees it. Threads: like a value; different copies may be read,
// changed and destroyed on different threads.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace pintle::kv {

template <typename Value>
class SharedMap {
  struct Node;
  using Tree = std::shared_ptr<const Node>;

 public:
  using Entry = std::pair<std::string, Value>;

  // In the order of the names. A change of the map invalidates it.
  class Iterator {
   public:
    explicit Iterator(const Node* root) { Descend(root); }
    const Entry& operator*() const { return *path_.back()->entry; }
    Iterator& operator++() {
      const Node* const visited = path_.back();
      path_.pop_back();
      Descend(visited->right.get());
      return *this;
    }
    bool operator==(std::default_sentinel_t) const { return path_.empty(); }

   private:
    void Descend(const Node* node) {
      for (; node != nullptr; node = node->left.get()) path_.push_back(node);
    }
    std::vector<const Node*> path_;  // the current node, behind the ancestors that follow it
  };
  Iterator begin() const { return Iterator(root_.get()); }
  std::default_sentinel_t end() const { return {}; }

  size_t size() const { return size_; }
  int height() const { return Height(root_); }

  // Null if there is none.
  const Value* Find(std::string_view name) const {
    for (const Node* node = root_.get(); node != nullptr;) {
      const int order = name.compare(node->entry->first);
      if (order == 0) return &node->entry->second;
      node = (order < 0 ? node->left : node->right).get();
    }
    return nullptr;
  }

  void Put(std::string name, Value value) {
    if (Find(name) == nullptr) ++size_;
    root_ = With(root_, std::make_shared<const Entry>(std::move(name), std::move(value)));
  }

  void Erase(std::string_view name) {
    if (Find(name) == nullptr) return;
    --size_;
    root_ = Without(*root_, name);
  }

 private:
  using SharedEntry = std::shared_ptr<const Entry>;
  struct Node {
    Tree left;
    SharedEntry entry;
    Tree right;
    int height;
  };

  static int Height(const Tree& tree) { return tree == nullptr ? 0 : tree->height; }

  static Tree Join(const Tree& left, const SharedEntry& entry, const Tree& right) {
    return std::make_shared<const Node>(
        Node{left, entry, right, 1 + std::max(Height(left), Height(right))});
  }

  // The heights of the two trees differ by at most two.
  static Tree Balance(const Tree& left, const SharedEntry& entry, const Tree& right) {
    if (Height(left) > Height(right) + 1) {
      const Tree& inner = left->right;
      if (Height(left->left) >= Height(inner))
        return Join(left->left, left->entry, Join(inner, entry, right));
      return Join(Join(left->left, left->entry, inner->left), inner->entry,
                  Join(inner->right, entry, right));
    }
    if (Height(right) > Height(left) + 1) {
      const Tree& inner = right->left;
      if (Height(right->right) >= Height(inner))
        return Join(Join(left, entry, inner), right->entry, right->right);
      return Join(Join(left, entry, inner->left), inner->entry,
                  Join(inner->right, right->entry, right->right));
    }
    return Join(left, entry, right);
  }

  static Tree With(const Tree& tree, const SharedEntry& entry) {
    if (tree == nullptr) return Join(nullptr, entry, nullptr);
    const int order = entry->first.compare(tree->entry->first);
    if (order < 0) return Balance(With(tree->left, entry), tree->entry, tree->right);
    if (order > 0) return Balance(tree->left, tree->entry, With(tree->right, entry));
    return Join(tree->left, entry, tree->right);
  }

  // The tree has that name.
  static Tree Without(const Node& tree, std::string_view name) {
    const int order = name.compare(tree.entry->first);
    if (order < 0) return Balance(Without(*tree.left, name), tree.entry, tree.right);
    if (order > 0) return Balance(tree.left, tree.entry, Without(*tree.right, name));
    if (tree.right == nullptr) return tree.left;
    const Node* next = tree.right.get();
    while (next->left != nullptr) next = next->left.get();
    return Balance(tree.left, next->entry, Without(*tree.right, next->entry->first));
  }

  Tree root_;
  size_t size_ = 0;
};

}  // namespace pintle::kv
