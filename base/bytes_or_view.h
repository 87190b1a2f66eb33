// BytesOrView: a field of a request. It owns its bytes, like a string, unless it was made by View:
// a parser uses that to point into the message. A copy always owns its bytes.
#pragma once

#include <compare>
#include <concepts>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace pintle::base {

class BytesOrView {
 public:
  BytesOrView() = default;
  // NOLINTBEGIN(*-explicit-*)
  BytesOrView(std::string_view bytes) {
    if (bytes.empty()) return;
    owned_ = std::make_unique_for_overwrite<char[]>(bytes.size());
    view_ = {owned_.get(), bytes.copy(owned_.get(), bytes.size())};
  }
  BytesOrView(const std::string& bytes) : BytesOrView(std::string_view(bytes)) {}
  BytesOrView(const char* bytes) : BytesOrView(std::string_view(bytes)) {}
  operator std::string_view() const { return view_; }
  // NOLINTEND(*-explicit-*)

  // `bytes` must outlive the result, and whatever it is moved to.
  static BytesOrView View(std::string_view bytes) {
    BytesOrView view;
    view.view_ = bytes;
    return view;
  }

  BytesOrView(const BytesOrView& other) : BytesOrView(other.view_) {}
  BytesOrView(BytesOrView&& other) noexcept
      : view_(std::exchange(other.view_, {})), owned_(std::move(other.owned_)) {}
  BytesOrView& operator=(BytesOrView other) noexcept {
    view_ = other.view_;
    owned_ = std::move(other.owned_);
    return *this;
  }
  ~BytesOrView() = default;

  // A copy that is a view if this is one.
  BytesOrView ShallowCopy() const { return owned_ != nullptr ? *this : View(view_); }

  std::string_view view() const { return view_; }
  size_t size() const { return view_.size(); }
  bool empty() const { return view_.empty(); }

  template <std::convertible_to<std::string_view> Other>
  friend bool operator==(const BytesOrView& a, const Other& b) {
    return a.view_ == std::string_view(b);
  }
  template <std::convertible_to<std::string_view> Other>
  friend std::strong_ordering operator<=>(const BytesOrView& a, const Other& b) {
    return a.view_ <=> std::string_view(b);
  }

 private:
  std::string_view view_;
  std::unique_ptr<char[]> owned_;
};

}  // namespace pintle::base
