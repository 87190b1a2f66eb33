#include "server/etcd/service.h"

#include <optional>

#include "net/http/http.h"
#include "server/etcd/auth/auth_caller.h"
#include "server/etcd/cluster/backup_receipt.h"
#include "server/replica/author.h"
#include "server/replica/errors.h"

namespace pintle::server::etcd {
namespace {

constexpr std::string_view kClientVersion = "client-api-version";

// RFC 3629: no overlong forms, no surrogates, nothing above U+10FFFF.
bool IsUtf8(std::string_view text) {
  size_t i = 0;
  while (i < text.size()) {
    const auto lead = static_cast<unsigned char>(text[i]);
    if (lead < 0x80) {
      ++i;
      continue;
    }
    const size_t more = lead >= 0xf0 ? 3 : lead >= 0xe0 ? 2 : 1;
    if (lead < 0xc2 || lead > 0xf4 || text.size() - i <= more) return false;
    const auto second = static_cast<unsigned char>(text[i + 1]);
    if ((lead == 0xe0 && second < 0xa0) || (lead == 0xed && second > 0x9f) ||
        (lead == 0xf0 && second < 0x90) || (lead == 0xf4 && second > 0x8f)) {
      return false;
    }
    for (size_t k = 1; k <= more; ++k) {
      if ((static_cast<unsigned char>(text[i + k]) & 0xc0) != 0x80) return false;
    }
    i += more + 1;
  }
  return true;
}

// Empty: there is nothing to record.
std::string AuthorNoteOf(const kv::auth::Caller& caller, replica::RequestKind kind,
                         const net::GrpcCall& call) {
  using enum replica::RequestKind;
  using Source = replica::Author::Source;
  if (kind != kPut && kind != kDeleteRange && kind != kTxn && kind != kLeaseRevoke) return "";
  const net::Headers& metadata = call.metadata();
  replica::Author author{
      .user = caller.user,
      .certificate = call.certificate_name(),
      .session = metadata.Get(replica::kSessionHeader),
      .source = kind == kLeaseRevoke ? Source::kLeaseRevocation : Source::kEtcdApi};
  const std::string_view name = author.user.empty() ? author.certificate : author.user;
  if (name.empty() && author.session.empty() && kind != kLeaseRevoke) return "";
  author.agent = metadata.Get("user-agent");
  author.command = metadata.Get(replica::kCommandHeader);
  // Nothing proves that name, so a client with a name of its own must not blame another.
  if (name.empty() || name == "root") author.impersonator = metadata.Get(replica::kOperatorHeader);
  return EncodeAuthor(author);
}

class AppliedWrite final : public Continuation, public base::Pooled<AppliedWrite> {
 public:
  AppliedWrite(std::shared_ptr<net::GrpcCall> call, UseApplied use)
      : Continuation(std::move(call)), use_(std::move(use)) {}

  std::optional<absl::StatusOr<replica::Applied>> applied;

 private:
  void Continue() override {
    if (!applied->ok()) return call()->Finish(applied->status());
    // PlannedWriteResponse limits how long a plan waits.
    if (call()->HasRoom(0) || (*applied)->unread != nullptr) return use_(**applied, call());
    call()->OnRoom(0, [call = call(), use = std::move(use_),
                       result = **std::move(applied)]() mutable { use(result, call); });
  }

  UseApplied use_;
};

}  // namespace

void RefuseAsLearner(net::GrpcCall& call) {
  call.Finish(ErrNotForLearners(call.metadata().Get(kClientVersion)));
}

bool RequiresLeader(const net::GrpcCall& call) {
  return call.metadata().Get("hasleader") == "true";
}

bool LearnersAnswer(std::string_view path) {
  return path == "/etcdserverpb.Maintenance/Status" || path == "/etcdserverpb.KV/Range" ||
         path == kBackupReceiptMethod || path == kFactsMethod ||
         path.starts_with("/grpc.health.v1.Health/");
}

absl::Status CheckMetadata(const Service& service, const net::GrpcCall& call, bool stream) {
  if (!service.member.auth_enabled()) {
    call.IdentifyClient("");
  } else if (stream) {
    // This identifies the client, whose connection may carry nothing but a lease's keep-alives.
    CallerOf(service, call, /*auth_revision=*/0).IgnoreError();
  }
  const std::string_view version = call.metadata().Get(kClientVersion);
  if (!IsUtf8(version)) return ErrInvalidClientApiVersion();
  service.counters->client_versions.Count(version, stream);
  if (RequiresLeader(call) && !service.member.has_leader()) return replica::ErrNoLeader();
  return absl::OkStatus();
}

bool AcceptUnary(const Service& service, net::GrpcCall& call, bool by_learners) {
  if (!by_learners && service.member.is_learner()) {
    RefuseAsLearner(call);
    return false;
  }
  const absl::Status refused = CheckMetadata(service, call);
  if (!refused.ok()) call.Finish(refused);
  return refused.ok();
}

absl::Status CheckStream(const Service& service, const net::GrpcCall& call) {
  if (service.member.is_learner()) return ErrNotForLearners(call.metadata().Get(kClientVersion));
  return CheckMetadata(service, call, /*stream=*/true);
}

void OnCallThread(const std::shared_ptr<net::GrpcCall>& call, absl::AnyInvocable<void()> work) {
  net::Executor& executor = call->executor();
  if (executor.OnThread()) {
    executor.Invoke([&work] { work(); });
  } else {
    executor.Post(std::move(work));
  }
}

void Continuation::Resume(std::unique_ptr<Continuation> continuation) {
  net::Executor& loop = continuation->call_->executor().loop();
  if (loop.OnThread()) return continuation->Run();
  loop.PostTask(std::move(continuation));
}

void Continuation::Run() {
  call_->executor().Invoke([this] { Continue(); });
}

bool MustAsk(const Service& service, AuthRule rule) {
  return (rule == AuthRule::kRoot || rule == AuthRule::kUser) && service.member.auth_enabled();
}

void ProposeThen(const Service& service, replica::RequestKind kind, std::string_view body,
                 std::shared_ptr<net::GrpcCall> call, UseApplied use) {
  // Nobody asks who calls: the caller is nobody, which apply finds wrong if it is on by then.
  if (!service.member.auth_enabled()) {
    return ProposeAs(service, kv::auth::Caller(), kind, body, std::move(call), std::move(use));
  }
  WithCaller(service, call,
             [&service, kind, body = std::string(body), call,
              use = std::move(use)](const kv::auth::Caller& caller) mutable {
               ProposeAs(service, caller, kind, body, std::move(call), std::move(use));
             });
}

void ProposeAs(const Service& service, const kv::auth::Caller& caller, replica::RequestKind kind,
               std::string_view body, std::shared_ptr<net::GrpcCall> call, UseApplied use) {
  call->trace().waits_for_cluster = call->trace().writes = true;
  const std::string note = service.options.records_authors ? AuthorNoteOf(caller, kind, *call) : "";
  std::string noted;
  // An empty note keeps a field of the client's from passing for one.
  if (std::string_view sent = body; !note.empty() || !replica::TakeAuthorNote(sent).empty())
    body = noted = replica::WithAuthorNote(note, body);
  auto write = std::make_unique<AppliedWrite>(std::move(call), std::move(use));
  service.member.ProposeFor(
      caller, kind, body,
      [write = std::move(write)](absl::StatusOr<replica::Applied>&& applied) mutable {
        write->applied.emplace(std::move(applied));
        Continuation::Resume(std::move(write));
      });
}

}  // namespace pintle::server::etcd
