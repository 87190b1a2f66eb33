#include "server/kube/audit/audit.h"

#include <utility>

#include "net/http/forwarding_exchange.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostTextBytes = 4096;     // of each text that a client can choose
constexpr size_t kMaxPartBytes = 32 << 10;  // of a user, and of all annotations

// Only the name of a user with too many groups or extras.
Json AuditedUser(const User& user) {
  Json info = UserInfoOf(user);
  if (MeasureJson(info).bytes <= kMaxPartBytes) return info;
  return {{"username", user.name.substr(0, kMostTextBytes)}};
}

Json AuditedNotes(const AuditNotes& notes) {
  Json kept = Json::object();
  size_t bytes = 0;
  for (const auto& [key, value] : notes) {
    bytes += key.size() + value.size();
    if (bytes > kMaxPartBytes) {
      kept["audit.k8s.io/truncated"] = "true";
      break;
    }
    kept[key] = value;
  }
  return kept;
}

Json ObjectReference(const Attributes& wanted) {
  Json reference = Json::object();
  const std::pair<const char*, const std::string*> parts[] = {
      {"resource", &wanted.resource},    {"apiVersion", &wanted.version},
      {"namespace", &wanted.name_space}, {"name", &wanted.name},
      {"apiGroup", &wanted.group},       {"subresource", &wanted.subresource}};
  for (const auto& [name, value] : parts) {
    if (!value->empty()) reference[name] = value->substr(0, kMostTextBytes);
  }
  return reference;
}

// "127.0.0.1:50123" → the address.
std::string WithoutPort(const std::string& address) {
  std::string host = address.substr(0, address.rfind(':'));
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return host;
}

class AuditedExchange final : public net::ForwardingExchange {
 public:
  AuditedExchange(std::shared_ptr<net::HttpExchange> inner, std::shared_ptr<AuditRecord> record,
                  std::shared_ptr<AuditSink> sink, std::function<absl::Time()> now)
      : ForwardingExchange(std::move(inner)),
        record_(std::move(record)),
        sink_(std::move(sink)),
        now_(std::move(now)) {}

  // The 500 after an exception is sent underneath this wrapper. "Panic" is upstream's stage for it.
  ~AuditedExchange() override {
    net::Executor& request = inner().executor();
    if (request.failed()) {
      request.Invoke([this] { sink_->Write(AuditLine(*record_, "Panic", 500, now_())); });
    } else if (record_->relayed && !complete_) {
      // Without a status the client left first, though the backend may have acted.
      const int status = stream_status_ == 0 ? 503 : stream_status_;
      request.Invoke(
          [&] { sink_->Write(AuditLine(*record_, "ResponseComplete", status, now_())); });
    }
  }

  void Respond(int status, net::Headers headers, std::string body) override {
    complete_ = true;
    Note("ResponseComplete", status, headers);
    inner().Respond(status, std::move(headers), std::move(body));
  }
  void Start(int status, net::Headers headers) override {
    Note("ResponseStarted", stream_status_ = status, headers);
    inner().Start(status, std::move(headers));
  }
  bool Upgrade(net::Headers headers, absl::AnyInvocable<void(std::string)> on_message) override {
    headers.Add("audit-id", record_->id);
    return NoteUpgrade(inner().Upgrade(std::move(headers), std::move(on_message)));
  }
  bool SwitchProtocols(std::string_view protocol, const net::Headers& headers,
                       absl::AnyInvocable<void(std::string)> on_bytes) override {
    net::Headers with_id = headers;
    with_id.Add("audit-id", record_->id);
    return NoteUpgrade(inner().SwitchProtocols(protocol, with_id, std::move(on_bytes)));
  }

 private:
  bool NoteUpgrade(bool upgraded) {
    net::Headers sent;
    if (upgraded) Note("ResponseStarted", stream_status_ = 101, sent);
    return upgraded;
  }

  void Note(std::string_view stage, int status, net::Headers& headers) {
    headers.Add("audit-id", record_->id);
    if (IsWorthALine(*record_, status)) sink_->Write(AuditLine(*record_, stage, status, now_()));
  }

  const std::shared_ptr<AuditRecord> record_;
  const std::shared_ptr<AuditSink> sink_;
  const std::function<absl::Time()> now_;
  bool complete_ = false;
  int stream_status_ = 0;  // 0: the response is no stream
};

}  // namespace

bool IsWorthALine(const AuditRecord& record, int status) {
  if (status == 401 || status == 403 || record.relayed) return true;
  const Attributes& wanted = record.wanted;
  if (wanted.resource.empty()) return false;
  if (wanted.resource == "leases" || wanted.resource == "events") return false;
  const bool reads = wanted.verb == "get" || wanted.verb == "list" || wanted.verb == "watch";
  return !reads || wanted.resource == "secrets";
}

std::string AuditLine(const AuditRecord& record, std::string_view stage, int status,
                      absl::Time now) {
  Json line = {{"kind", "Event"},
               {"apiVersion", "audit.k8s.io/v1"},
               {"level", "Metadata"},
               {"auditID", record.id},
               {"stage", stage},
               {"requestURI", record.uri.substr(0, kMostTextBytes)},
               {"verb", record.wanted.verb},
               {"user", record.user == nullptr ? Json::object() : AuditedUser(*record.user)},
               {"sourceIPs", Json::array({WithoutPort(record.source)})},
               {"responseStatus", {{"metadata", Json::object()}, {"code", status}}},
               {"requestReceivedTimestamp", Rfc3339Micros(record.received)},
               {"stageTimestamp", Rfc3339Micros(now)}};
  if (!record.user_agent.empty()) line["userAgent"] = record.user_agent.substr(0, kMostTextBytes);
  if (record.impersonated != nullptr) line["impersonatedUser"] = AuditedUser(*record.impersonated);
  if (!record.wanted.resource.empty()) line["objectRef"] = ObjectReference(record.wanted);
  if (!record.notes.empty()) line["annotations"] = AuditedNotes(record.notes);
  return Dump(line);
}

std::shared_ptr<net::HttpExchange> Audited(std::shared_ptr<net::HttpExchange> exchange,
                                           std::shared_ptr<AuditRecord> record,
                                           std::shared_ptr<AuditSink> sink,
                                           std::function<absl::Time()> now) {
  return std::make_shared<AuditedExchange>(std::move(exchange), std::move(record), std::move(sink),
                                           std::move(now));
}

}  // namespace pintle::server::kube
