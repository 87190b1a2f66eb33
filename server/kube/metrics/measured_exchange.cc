#include "server/kube/metrics/measured_exchange.h"

#include <utility>

#include "object/text.h"

namespace pintle::server::kube {
namespace {

std::string_view VerbLabel(const net::HttpRequest& request, const RequestInfo& info) {
  if (IsRelayed(info.handler())) return "CONNECT";
  if (info.verb == Verb::kList) return "LIST";
  if (info.verb == Verb::kWatch) return "WATCH";
  if (info.verb == Verb::kPatch && Contains(request.headers.Get("content-type"), "apply-patch"))
    return "APPLY";
  return request.method;  // one of those that the resource's verbs allow
}

std::string_view ScopeLabel(const RequestInfo& info) {
  if (!info.name.empty() || info.verb == Verb::kCreate) return "resource";
  return info.name_space.empty() ? "cluster" : "namespace";
}

}  // namespace

MeasuredExchange::MeasuredExchange(std::shared_ptr<net::HttpExchange> inner,
                                   std::shared_ptr<ApiMetrics> metrics,
                                   const net::HttpRequest& request)
    : ForwardingExchange(std::move(inner)),
      metrics_(std::move(metrics)),
      kind_(request.method == "GET" || request.method == "HEAD" ? ResponseTotals::Kind::kRead
                                                                : ResponseTotals::Kind::kWrite) {
  if (!request.query.empty() && Contains(request.query, "watch=true"))
    kind_ = ResponseTotals::Kind::kStream;  // also of an aggregated API
}

// The 500 after an exception is sent underneath this wrapper.
MeasuredExchange::~MeasuredExchange() {
  Complete(inner().executor().failed() ? 500 : status_.load());
}

void MeasuredExchange::Label(const net::HttpRequest& request, const RequestInfo& info,
                             bool long_running) {
  if (metrics_ == nullptr || !labels_.empty()) return;
  const Resource& resource = *info.resource;
  labels_ = LabelValues({"apiserver", resource.group, resource.version, resource.plural,
                         info.subresource_name(), ScopeLabel(info), VerbLabel(request, info)});
  is_dry_run_ = info.query.Get("dryRun") == "All";
  const bool reads = info.verb == Verb::kGet || info.verb == Verb::kList;
  if (long_running) kind_ = ResponseTotals::Kind::kStream;
  gauge_ = long_running ? &metrics_->long_running_ : &metrics_->in_flight_;
  gauge_labels_ = long_running ? labels_ : LabelValues({reads ? "readOnly" : "mutating"});
  gauge_->Record(gauge_labels_, 1);
  if (!resource.deprecation.empty())
    metrics_->RecordDeprecatedUse(resource, info.subresource_name());
}

void MeasuredExchange::LabelPath(std::string_view path) {
  labels_ = LabelValues({"", "", "", "", path, "", "GET"});
}

void MeasuredExchange::Respond(int status, net::Headers headers, std::string body) {
  Complete(status);
  inner().Respond(status, std::move(headers), std::move(body));
}

void MeasuredExchange::Start(int status, net::Headers headers) {
  NoteStart(status);
  inner().Start(status, std::move(headers));
}

void MeasuredExchange::Finish() {
  Complete(status_);
  inner().Finish();
}

bool MeasuredExchange::Upgrade(net::Headers headers,
                               absl::AnyInvocable<void(std::string)> on_message) {
  const bool upgraded = inner().Upgrade(std::move(headers), std::move(on_message));
  if (upgraded) NoteStart(101);
  return upgraded;
}

bool MeasuredExchange::SwitchProtocols(std::string_view protocol, const net::Headers& headers,
                                       absl::AnyInvocable<void(std::string)> on_bytes) {
  const bool switched = inner().SwitchProtocols(protocol, headers, std::move(on_bytes));
  if (switched) NoteStart(101);
  return switched;
}

void MeasuredExchange::NoteStart(int status) {
  status_ = status;
  if (status == 101) kind_ = ResponseTotals::Kind::kStream;
  if (metrics_ != nullptr && kind_ == ResponseTotals::Kind::kStream)
    metrics_->totals_.Observe(kind_, status, Seconds());
}

// 0: the client left before there was a response.
void MeasuredExchange::Complete(int status) {
  const std::shared_ptr<ApiMetrics> metrics = std::exchange(metrics_, nullptr);
  if (metrics == nullptr) return;
  if (gauge_ != nullptr) gauge_->Record(gauge_labels_, -1);
  if (status == 0) return;
  const double seconds = Seconds();
  if (kind_ != ResponseTotals::Kind::kStream || status_ == 0)
    metrics->totals_.Observe(kind_, status, seconds);
  if (labels_.empty()) return;
  metrics->sli_durations_.Record(labels_, seconds - webhook_seconds_);
  const std::string code = std::to_string(status);
  if (is_terminated_) metrics->terminations_.Record(labels_ + LabelValues({code}), 1);
  labels_.append(is_dry_run_ ? "All" : "").push_back('\0');
  metrics->durations_.Record(labels_, seconds);
  labels_.append(code).push_back('\0');
  metrics->requests_.Record(labels_, 1);
}

}  // namespace pintle::server::kube
