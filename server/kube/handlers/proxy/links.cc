#include "server/kube/handlers/proxy/links.h"

#include <algorithm>

#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kHtmlSpace = " \t\r\n\f";
constexpr size_t kMaxRewrittenHtmlBytes = size_t{16} << 20;

bool IsUrlAttribute(std::string_view name) {
  static constexpr std::string_view kNames[] = {
      "action", "background", "cite",     "classid", "codebase", "data", "formaction", "href",
      "icon",   "longdesc",   "manifest", "poster",  "profile",  "src",  "usemap"};
  return std::ranges::find(kNames, Lower(name)) != std::end(kNames);
}

// Copies from `html` to `out` as it goes.
class HtmlRewriter {
 public:
  HtmlRewriter(std::string_view html, const ProxyBase& base)
      : html_(html), lower_(Lower(html)), base_(base) {}

  std::string Run() {
    while (at_ < html_.size() && out_.size() < kMaxRewrittenHtmlBytes) {
      CopyTo(html_.find('<', at_));
      if (html_.substr(at_).starts_with("<!--")) {
        CopyTo(html_.find("-->", at_ + 1));
      } else {
        CopyTag();
      }
    }
    CopyTo(html_.size());
    return std::move(out_);
  }

 private:
  std::string_view TakeTo(size_t end) {
    const std::string_view taken = html_.substr(at_, std::min(end, html_.size()) - at_);
    at_ += taken.size();
    return taken;
  }
  std::string_view CopyTo(size_t end) {
    const std::string_view taken = TakeTo(end);
    out_ += taken;
    return taken;
  }
  char Next() const { return at_ < html_.size() ? html_[at_] : '>'; }

  void CopyTag() {
    CopyTo(at_ + 1);
    if (at_ == html_.size() || lower_[at_] < 'a' || lower_[at_] > 'z') return;
    const std::string tag = Lower(CopyTo(html_.find_first_of(" \t\r\n\f/>", at_)));
    while (Next() != '>' && out_.size() < kMaxRewrittenHtmlBytes) CopyAttribute();
    if (tag == "script" || tag == "style" || tag == "textarea")
      CopyTo(lower_.find("</" + tag, at_));
  }

  void CopyAttribute() {
    CopyTo(html_.find_first_not_of(" \t\r\n\f/", at_));
    const std::string_view name = CopyTo(html_.find_first_of(" \t\r\n\f/>=", at_));
    CopyTo(html_.find_first_not_of(kHtmlSpace, at_));
    if (Next() != '=') return;
    CopyTo(html_.find_first_not_of(kHtmlSpace, at_ + 1));
    const char quote = Next();
    const bool quoted = quote == '"' || quote == '\'';
    if (quoted) CopyTo(at_ + 1);
    const std::string_view value =
        TakeTo(quoted ? html_.find(quote, at_) : html_.find_first_of(" \t\r\n\f>", at_));
    out_ += IsUrlAttribute(name) ? RewriteUrl(value, base_) : std::string(value);
    if (quoted) CopyTo(at_ + 1);
  }

  const std::string_view html_;
  const std::string lower_;
  const ProxyBase& base_;
  size_t at_ = 0;
  std::string out_;
};

}  // namespace

std::string RewriteUrl(std::string_view url, const ProxyBase& base) {
  std::string_view path = url;
  for (const std::string_view start : {"http://", "https://", "//"}) {
    if (!url.starts_with(start)) continue;
    const size_t end = std::min(url.find_first_of("/?#", start.size()), url.size());
    if (std::ranges::count(base.hosts, url.substr(start.size(), end - start.size())) == 0)
      return std::string(url);
    path = url.substr(end);
    if (!path.starts_with('/')) return StrCat(base.prefix, "/", path);
  }
  if (!path.starts_with('/') || path.starts_with(base.prefix)) return std::string(path);
  return StrCat(base.prefix, path);
}

std::string RewriteHtml(std::string_view html, const ProxyBase& base) {
  return HtmlRewriter(html, base).Run();
}

}  // namespace pintle::server::kube
