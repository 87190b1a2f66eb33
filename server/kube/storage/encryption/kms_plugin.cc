#include "server/kube/storage/encryption/kms_plugin.h"

#include <algorithm>
#include <iterator>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/time/clock.h"
#include "base/crypto/digest.h"
#include "base/crypto/value_cipher.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "net/client/grpc_client.h"
#include "net/server.h"
#include "object/text.h"
#include "proto/kubernetes/kms.pb.h"
#include "proto/parse.h"
#include "server/kube/meta/random.h"
#include "server/replica/clock.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxCachedSeeds = 10'000;  // a server makes one for each start and each key
constexpr size_t kMaxKmsCalls = 1000;

absl::Time SteadyNow() { return replica::SteadyClock().Now(); }

template <typename Response>
absl::StatusOr<Response> KmsResponse(const absl::StatusOr<std::string>& bytes) {
  if (!bytes.ok()) return bytes.status();
  if (Response response; proto::Parse(*bytes, response)) return response;
  return absl::UnknownError("the response is malformed");
}

// A key ID may be an ARN or a URL, which logs and metrics should not show.
std::string HashOfKeyId(std::string_view key_id) {
  return "sha256:" + absl::BytesToHexString(crypto::Sha256(key_id));
}

absl::Status KmsError(std::string_view what, const absl::Status& why) {
  return absl::FailedPreconditionError(StrCat(what, ": ", std::string(why.message())));
}

}  // namespace

uint64_t PendingSeedIn(std::string_view message) {
  int64_t seed = 0;
  return ParseInteger(message.substr(message.rfind(' ') + 1), seed) ? seed : kAllSeeds;
}

KmsPlugin::KmsPlugin(KmsPlugins& owner, net::Executor& executor, Settings settings, Timing timing)
    : owner_(owner),
      executor_(executor),
      settings_(std::move(settings)),
      timing_(timing),
      health_(absl::UnknownError("it has not responded yet")) {}

KmsPlugin::~KmsPlugin() = default;

absl::StatusOr<std::string> KmsPlugin::Seal(std::string_view value, std::string_view place) {
  std::shared_ptr<const WritingSeed> seed;
  {
    const base::MutexLock lock(mutex_);
    if (writing_ == nullptr || SteadyNow() > writing_expires_) {
      ProbeIfOlderThan(timing_.failure_lifetime);
      return KmsError(StrCat("the KMS provider ", settings_.name, " has no key for writing"),
                      health_);
    }
    seed = writing_;
  }
  return KmsEnvelope::Seal(seed->wrapped, seed->bytes, value, place);
}

absl::StatusOr<KmsPlugin::Opened> KmsPlugin::Open(std::string_view stored, std::string_view place) {
  PINTLE_ASSIGN_OR_RETURN(const KmsEnvelope envelope, KmsEnvelope::Parse(stored));
  Opened opened;
  std::string seed;
  {
    const base::MutexLock lock(mutex_);
    PINTLE_ASSIGN_OR_RETURN(seed, FindSeed(envelope.wrapped));
    opened.is_stale = writing_ == nullptr || writing_->wrapped.key_id != envelope.wrapped.key_id ||
                      writing_->wrapped.type != envelope.wrapped.type;
  }
  PINTLE_ASSIGN_OR_RETURN(opened.value, envelope.Open(seed, place));
  return opened;
}

absl::StatusOr<std::string> KmsPlugin::FindSeed(const WrappedSeed& wrapped) {
  if (writing_ != nullptr && writing_->wrapped == wrapped) return writing_->bytes;
  const absl::Time now = SteadyNow();
  const auto found = seeds_.find(wrapped);
  if (found != seeds_.end() && now < found->second.expires) return found->second.bytes;
  const uint64_t seed = std::hash<std::string>()(wrapped.ciphertext) / 2 | 1;
  const std::optional<uint64_t> call = owner_.BeginCall(seed);
  absl::Status pending = absl::UnavailableError(
      StrCat("waiting for the KMS provider ", settings_.name, ", seed ", call ? seed : kAllSeeds));
  if (!call) return pending;
  if (seeds_.size() >= kMaxCachedSeeds)
    std::erase_if(seeds_,
                  [](const auto& each) { return !IsSeedPending(each.second.bytes.status()); });
  seeds_.insert_or_assign(wrapped, Seed{pending, absl::InfiniteFuture()});
  executor_.Post([this, wrapped, call] { Unwrap(wrapped, *call); });
  return pending;
}

void KmsPlugin::CallPlugin(const char* method, std::string request,
                           absl::AnyInvocable<void(absl::StatusOr<std::string>)> done) {
  if (channel_ == nullptr)
    channel_ = std::make_unique<net::GrpcChannel>(executor_, "localhost", 0, nullptr,
                                                  settings_.socket_path);
  channel_->Unary(StrCat("/v2.KeyManagementService/", method), std::move(request),
                  settings_.timeout,
                  [this, done = std::move(done)](absl::StatusOr<std::string> response) mutable {
                    if (executor_.OnThread()) done(std::move(response));  // else it has stopped
                  });
}

void KmsPlugin::Unwrap(const WrappedSeed& wrapped, uint64_t call) {
  kmspb::DecryptRequest request;
  request.set_ciphertext(wrapped.ciphertext);
  request.set_uid(RandomUid());
  request.set_key_id(wrapped.key_id);
  wrapped.AddAnnotationsTo(request);
  CallPlugin("Decrypt", request.SerializeAsString(),
             [this, wrapped, call](const absl::StatusOr<std::string>& body) {
               auto response = KmsResponse<kmspb::DecryptResponse>(body);
               const std::string bytes = response.ok() ? response->plaintext() : "";
               if (response.ok() && (bytes.empty() || bytes.size() > 1024))
                 response = absl::UnknownError("the response has no usable plaintext");
               Seed seed{KmsError("failed to decrypt DEK, error", response.status()),
                         SteadyNow() + timing_.failure_lifetime};
               if (response.ok()) seed = {bytes, SteadyNow() + timing_.cache_lifetime};
               {
                 const base::MutexLock lock(mutex_);
                 seeds_.insert_or_assign(wrapped, std::move(seed));
               }
               if (response.ok()) ++owner_.arrived_seeds_;
               owner_.EndCall(call);
             });
}

void KmsPlugin::SetPolling(bool is_polling) {
  const base::MutexLock lock(mutex_);
  if (!std::exchange(is_polling_, is_polling)) ProbeIfOlderThan(absl::ZeroDuration());
}

absl::Status KmsPlugin::CheckHealth() {
  const base::MutexLock lock(mutex_);
  ProbeIfOlderThan(health_.ok() ? timing_.poll / 3 : timing_.failure_lifetime);
  if (health_.ok()) return health_;
  return KmsError(StrCat("kmsv2 Provider ", settings_.name, " is not healthy"), health_);
}

KmsPlugin::LastStatus KmsPlugin::last_status() const {
  const base::MutexLock lock(mutex_);
  return last_status_;
}

void KmsPlugin::ProbeIfOlderThan(absl::Duration age) {
  if (!is_polling_ || is_probing_ || SteadyNow() - probed_at_ < age) return;
  is_probing_ = true;
  executor_.Post([this] { Probe(); });
}

void KmsPlugin::Probe() {
  CallPlugin("Status", "", [this](const absl::StatusOr<std::string>& body) {
    const auto response = KmsResponse<kmspb::StatusResponse>(body);
    response.ok() ? OnStatus(*response) : EndProbe(response.status());
  });
}

// As upstream, a plugin that calls itself unhealthy still keeps its key in use.
void KmsPlugin::OnStatus(const kmspb::StatusResponse& response) {
  const std::string_view version = response.version(), healthz = response.healthz();
  const std::string& key_id = response.key_id();
  if (version != "v2" && version != "v2beta1")
    return EndProbe(absl::UnknownError(
        StrCat("expected KMSv2 API version v2, got ", Quoted(version.substr(0, 100)))));
  if (const absl::Status valid = ValidateKmsKeyId(key_id); !valid.ok()) return EndProbe(valid);
  absl::Status health;
  if (healthz != "ok")
    health = absl::UnknownError(StrCat("got unexpected healthz status: ", healthz.substr(0, 1000)));
  bool is_current = false;
  {
    const base::MutexLock lock(mutex_);
    last_status_ = {HashOfKeyId(key_id), absl::Now()};
    is_current = writing_ != nullptr && writing_->wrapped.key_id == key_id;
    if (is_current) writing_expires_ = SteadyNow() + timing_.write_lifetime;
  }
  is_current ? EndProbe(health) : WrapNewSeed(key_id, health);
}

void KmsPlugin::WrapNewSeed(const std::string& key_id, const absl::Status& health) {
  const auto seed = std::make_shared<WritingSeed>(WritingSeed{{}, crypto::NewSeed()});
  const absl::Time expires = SteadyNow() + timing_.write_lifetime;
  kmspb::EncryptRequest request;
  request.set_plaintext(seed->bytes);
  request.set_uid(RandomUid());
  CallPlugin(
      "Encrypt", request.SerializeAsString(), [=, this](const absl::StatusOr<std::string>& body) {
        const auto response = KmsResponse<kmspb::EncryptResponse>(body);
        if (!response.ok())
          return EndProbe(KmsError("failed to encrypt a seed", response.status()));
        WrappedSeed& wrapped = seed->wrapped;
        wrapped = {.key_id = response->key_id(), .ciphertext = response->ciphertext()};
        wrapped.TakeAnnotationsOf(*response);
        if (const absl::Status valid = wrapped.Validate(); !valid.ok()) return EndProbe(valid);
        if (wrapped.key_id != key_id)
          return EndProbe(absl::UnknownError("Encrypt used another key ID than Status reported"));
        {
          const base::MutexLock lock(mutex_);
          if (writing_ != nullptr)
            seeds_.insert_or_assign(writing_->wrapped,
                                    Seed{writing_->bytes, SteadyNow() + timing_.cache_lifetime});
          writing_ = seed;
          writing_expires_ = expires;
        }
        base::LogInfo("the KMS provider {} writes with the key ID {}", settings_.name,
                      HashOfKeyId(key_id));
        EndProbe(health);
      });
}

void KmsPlugin::EndProbe(const absl::Status& result) {
  poll_timer_ = executor_.After(result.ok() ? timing_.poll : timing_.poll_after_failure, [this] {
    const base::MutexLock lock(mutex_);
    ProbeIfOlderThan(absl::ZeroDuration());
  });
  const base::MutexLock lock(mutex_);
  if (!result.ok() && result != health_)
    base::LogError("the KMS provider {} is not healthy: {}", settings_.name,
                   std::string(result.message()));
  health_ = result;
  probed_at_ = SteadyNow();
  is_probing_ = false;
}

KmsPlugins::KmsPlugins(KmsPlugin::Timing timing) : timing_(timing) {}

KmsPlugins::~KmsPlugins() { Stop(); }

KmsPlugin& KmsPlugins::FindOrAdd(const KmsPlugin::Settings& settings) {
  const base::MutexLock lock(mutex_);
  for (const std::unique_ptr<KmsPlugin>& plugin : plugins_) {
    if (plugin->settings() == settings) return *plugin;
  }
  if (thread_ == nullptr) thread_ = std::make_unique<net::IoThreads>(1);
  return *plugins_.emplace_back(
      std::make_unique<KmsPlugin>(*this, thread_->executor(0), settings, timing_));
}

void KmsPlugins::PollOnly(const std::vector<KmsPlugin*>& plugins) {
  std::vector<KmsPlugin*> all;  // a plugin's mutex comes before this one
  {
    const base::MutexLock lock(mutex_);
    for (const std::unique_ptr<KmsPlugin>& plugin : plugins_) all.push_back(plugin.get());
  }
  for (KmsPlugin* plugin : all) plugin->SetPolling(std::ranges::count(plugins, plugin) > 0);
}

std::optional<uint64_t> KmsPlugins::BeginCall(uint64_t seed) {
  const base::MutexLock lock(mutex_);
  if (running_.size() >= kMaxKmsCalls) return std::nullopt;
  return running_.emplace(++last_call_, seed).first->first;
}

void KmsPlugins::EndCall(uint64_t call) {
  std::vector<absl::AnyInvocable<void()>> settled;
  {
    const base::MutexLock lock(mutex_);
    running_.erase(call);
    for (auto each = waiters_.begin(); each != waiters_.end();) {
      const auto awaited = running_.lower_bound(each->first.first);
      const bool is_over = awaited == running_.end() || awaited->first > each->first.second;
      if (is_over) std::ranges::move(each->second, std::back_inserter(settled));
      each = is_over ? waiters_.erase(each) : std::next(each);
    }
  }
  for (auto& post : settled) post();
}

void KmsPlugins::WhenSettled(absl::AnyInvocable<void()> post, uint64_t seed) {
  {
    const base::MutexLock lock(mutex_);
    for (const auto& [call, its_seed] : running_) {
      if (seed == its_seed || seed == kAllSeeds)
        return waiters_[{call, seed == its_seed ? call : last_call_}].push_back(std::move(post));
    }
  }
  post();
}

void KmsPlugins::Stop() {
  net::IoThreads* thread = nullptr;
  {
    const base::MutexLock lock(mutex_);
    thread = thread_.get();
  }
  if (thread != nullptr) thread->Stop();
  decltype(waiters_) dropped;  // destroyed after the mutex is released
  const base::MutexLock lock(mutex_);
  dropped.swap(waiters_);
}

}  // namespace pintle::server::kube
