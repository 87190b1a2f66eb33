#include "server/process/webui/cluster_sign_ins.h"

#include <utility>
#include <variant>

#include "server/replica/errors.h"

namespace pintle::server::webui {
namespace {

constexpr size_t kMaxDeletesPerInsert = 64;

absl::Status UnknownLink() { return absl::NotFoundError("the link is unknown, used or too old"); }

}  // namespace

ClusterSignIns::ClusterSignIns(replica::LocalMember& member, std::shared_ptr<net::TlsPolicy> tls,
                               std::function<absl::Time()> now)
    : member_(member), tls_(std::move(tls)), now_(std::move(now)) {}

void ClusterSignIns::MakeLink(Credentials credentials, net::Executor& executor,
                              absl::AnyInvocable<void(std::string)> done) {
  const std::optional<std::string> bytes = EncodeCredentials(credentials);
  if (!bytes || bytes->size() > kMaxCredentialBytes || !HasLeader() || !TakeLinkAllowance()) {
    return executor.Post([link = local_.MakeLink(std::move(credentials)),
                          done = std::move(done)]() mutable { done(std::move(link)); });
  }
  const SignInRecord link = SignInRecord::New(Kind::kLink, now_() + SignIns::kLinkLifetime);
  Commit(Insert(Kind::kLink, link, *bytes), executor,
         [this, link, credentials = std::move(credentials),
          done = std::move(done)](const absl::Status& stored) mutable {
           done(stored.ok() ? link.secret() : local_.MakeLink(std::move(credentials)));
         });
}

void ClusterSignIns::Open(const std::string& link, net::Executor& executor, OpenDone done) {
  const std::optional<SignInRecord> record = Unexpired(Kind::kLink, link);
  if (record && HasLeader()) {
    // Another member may have stored the link a moment ago.
    return Barrier(executor, [this, stored_link = *record, home = executor.Share(),
                              done = std::move(done)](const absl::Status& current) mutable {
      if (!current.ok()) return done(current);
      Exchange(stored_link, *home, std::move(done));
    });
  }
  absl::StatusOr<std::string> cookie = record ? replica::ErrNoLeader() : UnknownLink();
  if (std::optional<std::string> opened = local_.Open(link)) cookie = *std::move(opened);
  executor.Post(
      [cookie = std::move(cookie), done = std::move(done)]() mutable { done(std::move(cookie)); });
}

void ClusterSignIns::Exchange(const SignInRecord& link, net::Executor& executor, OpenDone done) {
  const std::optional<Stored> stored = Read(link);
  if (!stored) return done(UnknownLink());
  const SignInRecord session = SignInRecord::New(Kind::kSession, now_() + SignIns::kLifetime);
  kube::StoreTxn txn = Insert(Kind::kSession, session, stored->credentials);
  txn.guards.push_back({.key = link.key(), .mod_revision = stored->mod_revision});
  txn.deletes.push_back(link.key());
  Commit(txn, executor, [session, done = std::move(done)](const absl::Status& exchanged) mutable {
    if (!exchanged.ok()) return done(exchanged);
    done(session.secret());
  });
}

bool ClusterSignIns::MayBeTooNew(const std::string& cookie) const {
  const std::optional<SignInRecord> session = Unexpired(Kind::kSession, cookie);
  return session && !Read(*session) && HasLeader();
}

void ClusterSignIns::CatchUp(net::Executor& executor, absl::AnyInvocable<void()> done) {
  Barrier(executor, [done = std::move(done)](const absl::Status&) mutable { done(); });
}

std::optional<Credentials> ClusterSignIns::Find(const std::string& cookie) {
  const std::optional<SignInRecord> session = Unexpired(Kind::kSession, cookie);
  if (!session) return local_.Find(cookie);
  if (const base::MutexLock lock(mutex_); signed_out_.contains(session->key())) return std::nullopt;
  const std::optional<Stored> stored = Read(*session);
  return stored ? DecodeCredentials(stored->credentials, tls_) : std::nullopt;
}

void ClusterSignIns::SignOut(const std::string& cookie, net::Executor& executor,
                             absl::AnyInvocable<void()> done) {
  local_.SignOut(cookie);
  const std::optional<SignInRecord> session = Unexpired(Kind::kSession, cookie);
  if (!session || !Read(*session)) return executor.Post(std::move(done));
  {
    const base::MutexLock lock(mutex_);
    // A store that is being rebuilt may lack a record that it will hold again.
    if (signed_out_.size() >= kMaxSessions && member_.store_usable())
      std::erase_if(signed_out_, [this](const auto& entry) { return !Read(entry.second); });
    signed_out_.emplace(session->key(), *session);
  }
  if (!HasLeader()) return executor.Post(std::move(done));
  Commit({.deletes = {session->key()}}, executor,
         [done = std::move(done)](const absl::Status&) mutable { done(); });
}

// Without a leader, a proposal or a linearizable read could only time out.
bool ClusterSignIns::HasLeader() const {
  return member_.status().leader_id != 0 && member_.Serves(replica::Access::kObjects);
}

bool ClusterSignIns::TakeLinkAllowance() {
  const absl::Time now = now_();
  const base::MutexLock lock(mutex_);
  if (absl::AbsDuration(now - minute_start_) >= absl::Minutes(1)) {
    minute_start_ = now;
    links_this_minute_ = 0;
  }
  if (links_this_minute_ == kMaxLinksPerMinute) return false;
  ++links_this_minute_;
  return true;
}

std::optional<SignInRecord> ClusterSignIns::Unexpired(Kind kind, const std::string& secret) const {
  std::optional<SignInRecord> record = SignInRecord::Parse(kind, secret);
  if (!record) return std::nullopt;
  // One that was made while a clock was ahead must not last that much longer.
  constexpr absl::Duration kMaxClockSkew = absl::Hours(1);
  const absl::Duration lifetime = kind == Kind::kLink ? SignIns::kLinkLifetime : SignIns::kLifetime;
  const absl::Duration left = record->end() - now_();
  if (left <= absl::ZeroDuration() || left > lifetime + kMaxClockSkew) return std::nullopt;
  return record;
}

std::optional<ClusterSignIns::Stored> ClusterSignIns::Read(const SignInRecord& record) const {
  if (!member_.store_usable()) return std::nullopt;
  const absl::StatusOr<kv::RangeResult> found =
      member_.view()->Range({.range = {.key = record.key()}});
  kv::KeyValueView pair;
  if (!found.ok() || found->kvs.empty() || !kv::ParseKeyValue(*found->kvs.front(), pair))
    return std::nullopt;
  std::optional<std::string> bytes = record.Unseal(pair.value);
  if (!bytes) return std::nullopt;
  return Stored{.credentials = *std::move(bytes), .mod_revision = pair.mod_revision};
}

// Also deletes the records of that kind that have expired, and the oldest beyond kMaxSessions.
kube::StoreTxn ClusterSignIns::Insert(Kind kind, const SignInRecord& record,
                                      const std::string& bytes) const {
  kube::StoreTxn txn{.puts = {{.key = record.key(), .value = record.Seal(bytes)}}};
  const std::string prefix = SignInRecord::Prefix(kind);
  const absl::StatusOr<kv::RangeResult> oldest =
      member_.view()->Range({.range = {.key = prefix, .end = prefix + "~"},
                             .limit = kMaxDeletesPerInsert,
                             .keys_only = true});
  if (!oldest.ok()) return txn;
  const std::string first_unexpired = SignInRecord::FirstKeyAt(kind, now_());
  auto remaining = static_cast<size_t>(oldest->count);
  for (const kv::EncodedKeyValue& encoded : oldest->kvs) {
    kv::KeyValueView pair;
    if (!kv::ParseKeyValue(*encoded, pair)) break;
    if (pair.key >= first_unexpired && remaining < kMaxSessions) break;
    txn.deletes.emplace_back(pair.key);
    --remaining;
  }
  return txn;
}

void ClusterSignIns::Commit(const kube::StoreTxn& txn, net::Executor& executor,
                            absl::AnyInvocable<void(absl::Status)> done) {
  member_.Propose(replica::RequestKind::kTxn, kube::EncodeTxn(txn),
                  [home = executor.Share(), done = std::move(done)](
                      const absl::StatusOr<replica::Applied>& applied) mutable {
                    absl::Status status = applied.status();
                    if (applied.ok()) {
                      const auto* result = std::get_if<kv::TxnResult>(&applied->result);
                      if (result == nullptr || !result->succeeded) status = UnknownLink();
                    }
                    home->Post([status, done = std::move(done)]() mutable { done(status); });
                  });
}

void ClusterSignIns::Barrier(net::Executor& executor, absl::AnyInvocable<void(absl::Status)> done) {
  member_.LinearizableRead(
      [home = executor.Share(), done = std::move(done)](const auto& view) mutable {
        home->Post([status = view.status(), done = std::move(done)]() mutable { done(status); });
      });
}

}  // namespace pintle::server::webui
