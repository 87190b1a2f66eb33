#include "server/kube/audit/audit.h"

#include <algorithm>
#include <utility>

#include "net/http/forwarding_exchange.h"
#include "object/path.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/formats/ip_address.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/openapi/protobuf_objects.h"
#include "server/kube/request/media.h"
#include "server/kube/resources/resource.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostTextBytes = 4096;     // of each text that a client can choose
constexpr size_t kMaxPartBytes = 32 << 10;  // of a user, and of all annotations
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

// Null if it is no object or patch.
Json DecodedBody(std::string_view content_type, std::string_view body) {
  if (body.starts_with(kProtobufMagic))
    return DecodeProtobuf(BuiltInSchema(), nullptr, body).value_or(Json());
  Json decoded = ParseBoundedJson(body);
  if (decoded.is_structured()) return decoded;
  if (!Contains(content_type, "yaml")) return nullptr;
  Result<Json> yaml = ParseYaml(body, nullptr);
  return yaml.ok() && yaml->is_structured() ? *std::move(yaml) : Json();
}

Json AuditedObject(const AuditRule& rule, Json object) {
  const auto omit = [](Json& each) {
    if (At(each, {"metadata"}).is_object()) each["metadata"].erase("managedFields");
  };
  if (rule.omits_managed_fields) {
    omit(object);
    ForEach(object, "items", omit);
    ForEach(object, "rows", [&omit](Json& row) {
      if (row.contains("object")) omit(row["object"]);
    });
  }
  return object;
}

void AddBodies(const AuditRecord& record, const Json& response, Json& line) {
  if (At(response, {"kind"}) == "Status") {
    for (const char* name : {"status", "message", "reason", "details"}) {
      if (response.contains(name)) line["responseStatus"][name] = response[name];
    }
  }
  if (record.wanted.is_path() || !record.is_allowed) return;
  const AuditRule& rule = *record.rule;
  if (Json sent = ParseBoundedJson(record.request_object); sent.is_structured())
    line["requestObject"] = std::move(sent);
  if (rule.level == AuditLevel::kRequestResponse && !response.is_null())
    line["responseObject"] = AuditedObject(rule, response);
}

bool Logs(const AuditRule& rule, std::string_view stage) {
  return rule.level != AuditLevel::kNone && std::ranges::count(rule.omitted_stages, stage) == 0;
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
    if (KeepsChunk(chunk.size())) body_ += chunk;
    return inner().Write(std::move(chunk));
  }
  bool WritePieces(net::ByteQueue chunk) override {
    if (!KeepsChunk(chunk.size())) return inner().WritePieces(std::move(chunk));
    std::string bytes;
    chunk.Take(bytes, chunk.size());
    return Write(std::move(bytes));
  }
  void Finish() override {
    if (record_->policy != nullptr) Complete(stream_status_, body_);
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

  bool is_long_running() const { return record_->relayed || record_->wanted.verb == "watch"; }
  bool wants_response() const {
    return record_->rule != nullptr && record_->rule->level == AuditLevel::kRequestResponse &&
           !is_long_running() && !is_truncated_;
  }

  bool KeepsChunk(size_t bytes) {
    if (!wants_response()) return false;
    if (body_.size() + bytes <= kMaxResponseBytes) return true;
    is_truncated_ = true;
    record_->notes["audit.k8s.io/truncated"] = "true";
    std::string().swap(body_);
    return false;
  }

  void NoteStart(int status) {
    stream_status_ = status;
    if (record_->policy == nullptr || is_long_running()) Log("ResponseStarted", status);
  }

  void Complete(int status, std::string_view body) {
    if (std::exchange(complete_, true)) return;
    if (record_->policy == nullptr) return Log("ResponseComplete", status);
    // Upstream has this one event for a request that is not authenticated.
    const char* stage = record_->rule == nullptr ? "ResponseStarted" : "ResponseComplete";
    const bool is_status =
        status >= 400 || (record_->wanted.verb == "delete" && body.size() < kMostTextBytes);
    const bool is_kept = body.data() == body_.data() ? wants_response() : KeepsChunk(body.size());
    Log(stage, status, is_kept || (is_status && body.size() <= kMaxPartBytes) ? body : "");
  }

  void Log(std::string_view stage, int status, std::string_view body = {}) {
    AuditRecord& record = *record_;
    if (record.policy != nullptr && record.rule == nullptr)
      record.rule = &record.policy->RuleFor(nullptr, record.wanted);
    if (record.policy == nullptr ? stage != "Panic" && !IsWorthALine(record, status)
                                 : !Logs(*record.rule, stage))
      return;
    sink_->Write(AuditLine(record, stage, status, now_(),
                           body.empty() ? Json() : DecodedBody(body_type_, body)));
  }

  const std::shared_ptr<AuditRecord> record_;
  const std::shared_ptr<AuditSink> sink_;
  const std::function<absl::Time()> now_;
  bool complete_ = false;
  int stream_status_ = 0;         // 0: the response is no stream
  std::string body_type_, body_;  // of a list that is streamed, if the rule asks for it
  bool is_truncated_ = false;
};

}  // namespace

size_t NoteRequestObject(AuditRecord& record, Json object) {
  std::string text = Dump(AuditedObject(*record.rule, std::move(object)));
  const std::lock_guard lock(record.mutex);
  record.request_object = std::move(text);
  return record.request_object.size();
}

void NoteReceived(AuditRecord& record, AuditSink& sink) {
  if (record.policy == nullptr || record.rule != nullptr) return;
  record.rule = &record.policy->RuleFor(record.user.get(), record.wanted);
  if (Logs(*record.rule, "RequestReceived"))
    sink.Write(AuditLine(record, "RequestReceived", 0, record.received));
}

void NoteAuthorization(AuditRecord& record, bool allowed, const std::string& reason) {
  if (record.policy == nullptr) return;
  record.is_allowed = allowed;
  record.notes["authorization.k8s.io/decision"] = allowed ? "allow" : "forbid";
  record.notes["authorization.k8s.io/reason"] = reason;
}

std::vector<std::string> ForwardedFor(const net::Headers& headers) {
  std::vector<std::string> addresses;
  const std::string all = StrCat(headers.Get("x-forwarded-for").substr(0, kMostTextBytes), ",",
                                 headers.Get("x-real-ip").substr(0, kMostTextBytes));
  for (const std::string_view part : Split(all, ',')) {
    const std::optional<IpAddress> ip = IpAddress::Parse(Trim(part));
    if (ip && addresses.size() < kMaxForwardedFor &&
        std::ranges::count(addresses, ip->ToString()) == 0)
      addresses.push_back(ip->ToString());
  }
  return addresses;
}

bool IsWorthALine(const AuditRecord& record, int status) {
  if (status == 401 || status == 403 || record.relayed) return true;
  const Attributes& wanted = record.wanted;
  if (wanted.resource.empty()) return false;
  if (wanted.resource == "leases" || wanted.resource == "events") return false;
  const bool reads = wanted.verb == "get" || wanted.verb == "list" || wanted.verb == "watch";
  return !reads || wanted.resource == "secrets";
}

std::string AuditLine(const AuditRecord& record, std::string_view stage, int status, absl::Time now,
                      const Json& response) {
  const std::lock_guard lock(record.mutex);
  Json sources = record.forwarded_for;
  if (const std::string peer = WithoutPort(record.source);
      sources.empty() || sources.back() != peer)
    sources.push_back(peer);
  Json line = {{"kind", "Event"},
               {"apiVersion", "audit.k8s.io/v1"},
               {"level", AuditLevelName(record.rule == nullptr ? AuditLevel::kMetadata
                                                               : record.rule->level)},
               {"auditID", record.id},
               {"stage", stage},
               {"requestURI", record.uri.substr(0, kMostTextBytes)},
               {"verb", record.wanted.verb},
               {"user", record.user == nullptr ? Json::object() : AuditedUser(*record.user)},
               {"sourceIPs", std::move(sources)},
               {"requestReceivedTimestamp", Rfc3339Micros(record.received)},
               {"stageTimestamp", Rfc3339Micros(now)}};
  if (status != 0) line["responseStatus"] = {{"metadata", Json::object()}, {"code", status}};
  if (record.rule != nullptr && status != 0) AddBodies(record, response, line);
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
