#include "server/metrics/page.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "absl/container/inlined_vector.h"
#include "base/check.h"

namespace pintle::server::metrics {
namespace {

// The digits are those of printf's %.16g. They are part of a bucket's label, so they must not
// change.
void AppendSampleValue(std::string& out, double value) {
  constexpr int kDigits = 16;
  constexpr double kMaxExactInteger = 1e15;
  if (!std::isfinite(value)) {
    out += std::isnan(value) ? "NaN" : value < 0 ? "-Inf" : "+Inf";
    return;
  }
  std::array<char, 32> text{};
  char* const limit = text.data() + text.size();
  const auto whole = std::abs(value) < kMaxExactInteger ? static_cast<int64_t>(value) : 0;
  const std::to_chars_result end =
      static_cast<double>(whole) == value
          ? std::to_chars(text.data(), limit, whole)
          : std::to_chars(text.data(), limit, value, std::chars_format::general, kDigits);
  out.append(text.data(), static_cast<size_t>(end.ptr - text.data()));
}

void AppendEscapedText(std::string& out, std::string_view text, bool in_quotes) {
  size_t plain = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c != '\\' && c != '\n' && (c != '"' || !in_quotes)) continue;
    out.append(text.substr(plain, i - plain)).append({'\\', c == '\n' ? 'n' : c});
    plain = i + 1;
  }
  out.append(text.substr(plain));
}

}  // namespace

std::string& Page::FamilyText(std::string_view name, std::string_view help, std::string_view type) {
  const auto place = families_.lower_bound(name);
  if (place != families_.end() && place->first == name) return place->second;
  std::string& text = families_.emplace_hint(place, name, "")->second;
  if (!help.empty()) {
    text.append("# HELP ").append(name).push_back(' ');
    AppendEscapedText(text, help, /*in_quotes=*/false);
    text.push_back('\n');
  }
  return text.append("# TYPE ").append(name).append(" ").append(type).append("\n");
}

void Page::SetLabels(const Labels& labels) {
  absl::InlinedVector<const Labels::value_type*, 8> sorted;
  for (const auto& label : labels) sorted.push_back(&label);
  std::ranges::sort(sorted, [](const auto* a, const auto* b) { return a->first < b->first; });
  labels_.clear();
  for (const auto* label : sorted) {
    if (!labels_.empty()) labels_.push_back(',');
    labels_.append(label->first).append("=\"");
    AppendEscapedText(labels_, label->second, /*in_quotes=*/true);
    labels_.push_back('"');
  }
}

void Page::SetBounds(std::span<const double> bounds) {
  if (!bucket_labels_.empty() && std::ranges::equal(bounds, bounds_)) return;
  bounds_.assign(bounds.begin(), bounds.end());
  bucket_labels_.assign(bounds.size() + 1, "le=\"");
  for (size_t i = 0; i <= bounds.size(); ++i) {
    AppendSampleValue(bucket_labels_[i], i < bounds.size() ? bounds[i] : HUGE_VAL);
    bucket_labels_[i].append("\"} ");
  }
}

void Page::AddSeries(std::string& out, std::string_view name, std::string_view suffix,
                     double value) const {
  out.append(name).append(suffix);
  if (!labels_.empty()) out.append("{").append(labels_).push_back('}');
  out.push_back(' ');
  AppendSampleValue(out, value);
  out.push_back('\n');
}

void Page::Gauge(std::string_view name, std::string_view help, double value, const Labels& labels) {
  SetLabels(labels);
  AddSeries(FamilyText(name, help, "gauge"), name, "", value);
}

void Page::Counter(std::string_view name, std::string_view help, double value,
                   const Labels& labels) {
  SetLabels(labels);
  AddSeries(FamilyText(name, help, "counter"), name, "", value);
}

void Page::Histogram(std::string_view name, std::string_view help, std::span<const double> bounds,
                     std::span<const uint64_t> counts, double sum, const Labels& labels) {
  PINTLE_CHECK(counts.size() == bounds.size() + 1, "a histogram has one count above its bounds");
  SetLabels(labels);
  SetBounds(bounds);
  std::string& out = FamilyText(name, help, "histogram");
  uint64_t total = 0;
  for (const uint64_t count : counts) total += count;
  AddSeries(out, name, "_count", static_cast<double>(total));
  AddSeries(out, name, "_sum", sum);
  std::string series(name);
  series.append("_bucket{").append(labels_).append(labels_.empty() ? "" : ",");
  uint64_t cumulative = 0;
  for (size_t i = 0; i < counts.size(); ++i) {
    cumulative += counts[i];
    AppendSampleValue(out.append(series).append(bucket_labels_[i]),
                      static_cast<double>(cumulative));
    out.push_back('\n');
  }
}

std::string Page::Text() const {
  size_t bytes = 0;
  for (const auto& [name, text] : families_) bytes += text.size();
  std::string page;
  page.reserve(bytes);
  for (const auto& [name, text] : families_) page += text;
  return page;
}

}  // namespace pintle::server::metrics
