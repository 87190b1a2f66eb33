#include "server/kube/audit/audit.h"

#include <algorithm>
#include <utility>

#include "base/address.h"
#include "net/http/forwarding_exchange.h"
#include "net/io/budget.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/formats/ip_address.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/audit/audit_body.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/flowcontrol/ticket.h"
#include "server/kube/meta/random.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostTextBytes = 4096;      // of each text that a client can choose
constexpr size_t kMaxUserAgentBytes = 1024;  // upstream's
constexpr size_t kMaxPartBytes = 32 << 10;   // of a user, and of all annotations
constexpr size_t kMaxResponseBytes = size_t{4} << 20;
constexpr size_t kMaxForwardedFor = 32;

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
    // A long one leaves room for those after it.
    const size_t room =
        bytes + key.size() < kMaxPartBytes ? (kMaxPartBytes - bytes - key.size()) / 2 : 0;
    if (value.size() > room) kept["audit.k8s.io/truncated"] = "true";
    if (room == 0) continue;
    kept[key] = value.substr(0, room);
    bytes += key.size() + std::min(value.size(), room);
  }
  return kept;
}

Json ObjectReference(const AuditRecord& record) ABSL_EXCLUSIVE_LOCKS_REQUIRED(record.mutex) {
  const Attributes& wanted = record.wanted;
  Json reference = Json::object();
  const std::pair<const char*, const std::string*> parts[] = {
      {"resource", &wanted.resource},
      {"apiVersion", &wanted.version},
      {"namespace", &wanted.name_space},
      {"name", &wanted.name},
      {"apiGroup", &wanted.group},
      {"subresource", &wanted.subresource},
      {"uid", &record.uid},
      {"resourceVersion", &record.resource_version}};
  for (const auto& [name, value] : parts) {
    if (!value->empty()) reference[name] = value->substr(0, kMostTextBytes);
  }
  return reference;
}

std::string AuditedObject(const AuditRule& rule, std::string json) {
  return rule.omits_managed_fields ? WithoutManagedFields(json) : std::move(json);
}

void AddStatus(std::string_view response, Json& line) {
  if (response.size() > kMaxPartBytes || !Contains(response, R"(kind":"Status")")) return;
  const Json status = ParseBoundedJson(response);
  if (At(status, {"kind"}) != "Status") return;
  for (const char* name : {"status", "message", "reason", "details"}) {
    if (status.contains(name)) line["responseStatus"][name] = status[name];
  }
}

// As text, since they may be large. `line` ends with its brace.
void AddBodies(const AuditRecord& record, std::string response, std::string& line)
    ABSL_EXCLUSIVE_LOCKS_REQUIRED(record.mutex) {
  line.pop_back();
  line.reserve(line.size() + record.request_object.size() + response.size() + 64);
  if (!record.request_object.empty())
    StrAppend(&line, R"(,"requestObject":)", record.request_object);
  const bool is_page = record.wanted.is_path() && record.is_allowed;
  if (record.rule->level == AuditLevel::kRequestResponse && !response.empty() && !is_page)
    StrAppend(&line, R"(,"responseObject":)", AuditedObject(*record.rule, std::move(response)));
  line += '}';
}

// The query holds an exec's command. Only what could not run is cut, or anybody could fill the log.
std::string UriOf(const AuditRecord& record) ABSL_EXCLUSIVE_LOCKS_REQUIRED(record.mutex) {
  const bool is_known = record.user != nullptr && record.user->name != User::Anonymous().name;
  return is_known || record.is_allowed ? record.uri : record.uri.substr(0, kMostTextBytes);
}

bool Logs(const AuditRule& rule, std::string_view stage) {
  return rule.level != AuditLevel::kNone && std::ranges::count(rule.omitted_stages, stage) == 0;
}

void ChooseRule(AuditRecord& record, AuditSink& sink) {
  const base::MutexLock lock(record.mutex);
  record.rule = &record.policy->RuleFor(record.user.get(), record.wanted);
  ++sink.requests_by_level.at(static_cast<size_t>(record.rule->level));
}

bool IsDeletion(const AuditRecord& record) {
  const base::MutexLock lock(record.mutex);
  return record.wanted.verb == "delete";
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
      request.Invoke([this] { Log("Panic", 500); });
    } else if (!complete_ && (record_->relayed || record_->policy != nullptr)) {
      // Without a status the client left first, though the request may have had its effect.
      request.Invoke([this] { Complete(stream_status_ == 0 ? 503 : stream_status_, {}); });
    }
  }

  void Respond(int status, net::Headers headers, std::string body) override {
    headers.Add("audit-id", record_->id);
    body_type_ = headers.Get("content-type");
    Complete(status, body);
    inner().Respond(status, std::move(headers), std::move(body));
  }
  void Start(int status, net::Headers headers) override {
    headers.Add("audit-id", record_->id);
    body_type_ = headers.Get("content-type");
    NoteStart(status);
    inner().Start(status, std::move(headers));
  }
  bool Write(std::string chunk) override {
    if (KeepsChunk(chunk.size())) {
      if (chunks_.empty() || chunks_.back().size() > kMostTextBytes) chunks_.emplace_back();
      chunks_.back() += chunk;
    }
    return inner().Write(std::move(chunk));
  }
  bool WritePieces(net::ByteQueue chunk) override {
    if (!wants_response()) return inner().WritePieces(std::move(chunk));
    std::string bytes;
    chunk.Take(bytes, chunk.size());
    return Write(std::move(bytes));
  }
  void Finish() override {
    if (record_->policy != nullptr) Complete(stream_status_, Join(std::exchange(chunks_, {}), ""));
    body_charge_.Set(0);
    inner().Finish();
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
    if (upgraded) NoteStart(101);
    return upgraded;
  }

  bool wants_response() const {
    return record_->rule != nullptr && record_->rule->level == AuditLevel::kRequestResponse &&
           !record_->is_long_running && !is_truncated_;
  }

  // The client decides how long these are held, so they must fit its share of memory.
  bool KeepsChunk(size_t bytes) {
    if (!wants_response()) return false;
    if (body_charge_.account() == nullptr) body_charge_.MoveTo(account());
    if (body_charge_.amount() + bytes > kMaxResponseBytes || !body_charge_.TryAdd(bytes))
      Truncate();
    return !is_truncated_;
  }

  // YAML, and some protobuf, become JSON by way of a document.
  bool CanLog(std::string_view body) const {
    return body.size() <= kMaxResponseBytes &&
           (body.size() <= kMaxPartBytes || Contains(body_type_, "json") ||
            net::Charge(account()).TryAdd(body.size() * Ticket::kDocumentFactor));
  }

  void Truncate() {
    is_truncated_ = true;
    Annotate(record_.get(), "audit.k8s.io/truncated", "true");
    chunks_.clear();
    body_charge_.Set(0);
  }

  void NoteStart(int status) {
    stream_status_ = status;
    if (record_->policy == nullptr || record_->is_long_running) Log("ResponseStarted", status);
  }

  void Complete(int status, std::string_view body) {
    if (std::exchange(complete_, true)) return;
    if (record_->policy == nullptr) return Log("ResponseComplete", status);
    // Upstream has this one event for a request that is not authenticated.
    const char* stage = record_->rule == nullptr ? "ResponseStarted" : "ResponseComplete";
    const bool is_status = status >= 400 || (IsDeletion(*record_) && body.size() < kMostTextBytes);
    if (wants_response() && !CanLog(body)) Truncate();
    if (!wants_response() && (!is_status || body.size() > kMaxPartBytes)) body = {};
    if (record_->is_long_running && record_->rule != nullptr && stream_status_ == 0)
      Log("ResponseStarted", status, body);
    Log(stage, status, body);
  }

  void Log(std::string_view stage, int status, std::string_view body = {}) {
    AuditRecord& record = *record_;
    if (record.policy != nullptr && record.rule == nullptr) ChooseRule(record, *sink_);
    if (record.policy == nullptr ? stage != "Panic" && !IsWorthALine(record, status)
                                 : !Logs(*record.rule, stage))
      return;
    sink_->Write(AuditLine(record, stage, status, now_(), JsonOfResponse(body_type_, body)));
  }

  const std::shared_ptr<AuditRecord> record_;
  const std::shared_ptr<AuditSink> sink_;
  const std::function<absl::Time()> now_;
  bool complete_ = false;
  int stream_status_ = 0;  // 0: the response is no stream
  std::string body_type_;
  std::vector<std::string> chunks_;  // of a list that is streamed, if the rule asks for it
  net::Charge body_charge_;
  bool is_truncated_ = false;
};

std::vector<std::string> ForwardedFor(const net::Headers& headers) {
  std::vector<std::string> addresses;
  const auto parse = [](std::string_view text) {
    const std::optional<IpAddress> ip = IpAddress::Parse(Trim(text));
    return ip ? ip->ToString() : "";
  };
  for (const std::string_view part :
       Split(headers.Get("x-forwarded-for").substr(0, kMostTextBytes), ',')) {
    if (std::string ip = parse(part); !ip.empty() && addresses.size() < kMaxForwardedFor)
      addresses.push_back(std::move(ip));
  }
  if (std::string ip = parse(headers.Get("x-real-ip"));
      !ip.empty() && std::ranges::count(addresses, ip) == 0)
    addresses.push_back(std::move(ip));
  return addresses;
}

}  // namespace

std::shared_ptr<AuditRecord> BeginAudit(const net::HttpRequest& request, const AuditPolicy* policy,
                                        absl::Time now) {
  constexpr size_t kMaxAuditIdBytes = 256;
  auto record = std::make_shared<AuditRecord>();
  record->id = request.headers.Get("audit-id").substr(0, kMaxAuditIdBytes);
  if (record->id.empty()) record->id = RandomUid();
  record->uri = request.query.empty() ? request.path : StrCat(request.path, "?", request.query);
  const std::string_view user_agent = request.headers.Get("user-agent");
  record->user_agent = StrCat(user_agent.substr(0, kMaxUserAgentBytes),
                              user_agent.size() > kMaxUserAgentBytes ? "...TRUNCATED" : "");
  record->source = request.peer;
  record->received = now;
  record->policy = policy;
  if (policy != nullptr) record->forwarded_for = ForwardedFor(request.headers);
  return record;
}

void NoteObjectMeta(AuditRecord& record, const Json& object) {
  const base::MutexLock lock(record.mutex);
  const auto take = [&object](const char* field, std::string& value) {
    if (value.empty()) value = StringAt(object, {"metadata", field}).substr(0, kMostTextBytes);
  };
  take("namespace", record.wanted.name_space);
  take("name", record.wanted.name);
  take("uid", record.uid);
  take("resourceVersion", record.resource_version);
}

void Annotate(AuditRecord* record, const std::string& key, std::string value) {
  if (record == nullptr) return;
  const base::MutexLock lock(record->mutex);
  record->notes[key] = std::move(value);
}

size_t NoteRequestObject(AuditRecord& record, BodyKind kind, const Json& object) {
  std::string text = object.is_structured() ? Dump(object) : "";
  if (kind == BodyKind::kObject) text = AuditedObject(*record.rule, std::move(text));
  const base::MutexLock lock(record.mutex);
  record.request_object = std::move(text);
  return record.request_object.size();
}

void NoteReceived(AuditRecord& record, AuditSink& sink) {
  if (record.policy == nullptr || record.rule != nullptr) return;
  ChooseRule(record, sink);
  if (Logs(*record.rule, "RequestReceived"))
    sink.Write(AuditLine(record, "RequestReceived", 0, record.received));
}

void NoteAuthorization(AuditRecord& record, bool allowed, const std::string& reason) {
  const base::MutexLock lock(record.mutex);
  record.is_allowed = allowed;
  if (record.policy == nullptr) return;
  record.notes["authorization.k8s.io/decision"] = allowed ? "allow" : "forbid";
  record.notes["authorization.k8s.io/reason"] = reason;
}

bool IsWorthALine(const AuditRecord& record, int status) {
  if (status == 401 || status == 403 || record.relayed) return true;
  const base::MutexLock lock(record.mutex);
  const Attributes& wanted = record.wanted;
  if (wanted.resource.empty()) return false;
  if (wanted.resource == "leases" || wanted.resource == "events") return false;
  const bool reads = wanted.verb == "get" || wanted.verb == "list" || wanted.verb == "watch";
  return !reads || wanted.resource == "secrets";
}

std::string AuditLine(const AuditRecord& record, std::string_view stage, int status, absl::Time now,
                      std::string response) {
  const base::MutexLock lock(record.mutex);
  Json sources = record.forwarded_for;
  if (const std::string peer(base::HostOf(record.source));
      sources.empty() || sources.back() != peer)
    sources.push_back(peer);
  Json line = {{"kind", "Event"},
               {"apiVersion", "audit.k8s.io/v1"},
               {"level", AuditLevelName(record.rule == nullptr ? AuditLevel::kMetadata
                                                               : record.rule->level)},
               {"auditID", record.id},
               {"stage", stage},
               {"requestURI", UriOf(record)},
               {"verb", record.wanted.verb},
               {"user", record.user == nullptr ? Json::object() : AuditedUser(*record.user)},
               {"sourceIPs", std::move(sources)},
               {"requestReceivedTimestamp", Rfc3339Micros(record.received)},
               {"stageTimestamp", Rfc3339Micros(now)}};
  if (status != 0) line["responseStatus"] = {{"metadata", Json::object()}, {"code", status}};
  const bool has_bodies = record.rule != nullptr && status != 0;
  if (has_bodies) AddStatus(response, line);
  if (!record.user_agent.empty()) line["userAgent"] = record.user_agent;
  if (record.impersonated != nullptr) {
    line["impersonatedUser"] = AuditedUser(*record.impersonated);
    if (const std::string& verb = record.impersonated->impersonation_constraint; !verb.empty())
      line["authenticationMetadata"] = {{"impersonationConstraint", verb}};
  }
  if (!record.wanted.resource.empty()) line["objectRef"] = ObjectReference(record);
  if (!record.notes.empty()) line["annotations"] = AuditedNotes(record.notes);
  std::string text = Dump(line);
  if (has_bodies) AddBodies(record, std::move(response), text);
  return text;
}

std::shared_ptr<net::HttpExchange> Audited(std::shared_ptr<net::HttpExchange> exchange,
                                           std::shared_ptr<AuditRecord> record,
                                           std::shared_ptr<AuditSink> sink,
                                           std::function<absl::Time()> now) {
  return std::make_shared<AuditedExchange>(std::move(exchange), std::move(record), std::move(sink),
                                           std::move(now));
}

}  // namespace pintle::server::kube
