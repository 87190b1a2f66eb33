#include "server/cli/migrate/api/stored_objects.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "kv/types.h"
#include "object/model/document/path.h"
#include "object/model/kinds/resource.h"
#include "object/model/schema/schema.h"
#include "proto/etcd/rpc.pb.h"
#include "server/convert/backup/etcd_schema.h"
#include "server/convert/backup/etcd_snapshot.h"
#include "server/kube/storage/older_releases.h"
#include "server/kube/storage/stored_decoder.h"
#include "server/kube/storage/unknown_fields.h"

namespace pintle::server::cli {
namespace {

using kube::Json;

using health::Finding;

constexpr char kRegistry[] = "/registry/";
constexpr size_t kMaxNamedObjects = 1000;

bool IsOfBuiltInResource(const std::string& key) {
  return std::ranges::any_of(kube::AllResources(), [&key](const kube::Resource& row) {
    return !row.storage_prefix.empty() && key.starts_with(row.storage_prefix + "/");
  });
}

}  // namespace

absl::Status ObjectSurvey::Read(Client& client) {
  constexpr int64_t kPageBytes = int64_t{2} << 20;
  etcdserverpb::RangeRequest request;
  request.set_key(kRegistry);
  request.set_range_end("/registry0");
  request.set_limit(16);
  for (;;) {
    const auto page =
        client.Call<etcdserverpb::RangeResponse>("KV/Range", request, absl::Minutes(1));
    if (absl::IsResourceExhausted(page.status()) && request.limit() > 1) {
      request.set_limit(1);
      continue;
    }
    PINTLE_RETURN_IF_ERROR(page.status());
    for (const auto& pair : page->kvs()) Examine(pair.key(), pair.value());
    if (!page->more() || page->kvs().empty()) return absl::OkStatus();
    request.set_key(kv::KeyAfter(page->kvs().rbegin()->key()));
    const auto bytes = static_cast<int64_t>(page->ByteSizeLong());
    request.set_limit(std::clamp<int64_t>(request.limit() * kPageBytes / bytes, 1, 1000));
  }
}

absl::Status ObjectSurvey::Read(const std::string& database) {
  const auto files = storage::MakePosixFileSystem();
  PINTLE_ASSIGN_OR_RETURN(
      const std::unique_ptr<backup::EtcdSnapshot> file,
      backup::EtcdSnapshot::Open(*files, database, backup::HashCheck::kSkipped));
  return file->database().ForEach(backup::kKeyBucket, [this](auto, std::string_view record) {
    kv::KeyValueView pair;
    if (!kv::ParseKeyValue(record, pair) || !pair.key.starts_with(kRegistry))
      return absl::OkStatus();
    const std::string key(pair.key);
    findings_.erase(key);  // of an older revision
    if (!pair.value.empty()) Examine(key, pair.value);
    return absl::OkStatus();
  });
}

std::vector<Finding> ObjectSurvey::Findings() const {
  std::vector<Finding> findings;
  findings.reserve(findings_.size());
  for (const auto& [key, finding] : findings_) findings.push_back(finding);
  std::ranges::stable_sort(findings, std::greater(), &Finding::level);
  if (findings.size() > kMaxNamedObjects) {
    findings.resize(kMaxNamedObjects + 1);
    findings.back().text = absl::StrCat("and ", findings_.size() - kMaxNamedObjects, " more");
  }
  if (has_sealed_) {
    findings.push_back({Finding::Level::kWarning, health::kinds::kObjectsCheck,
                        "encrypted objects were not examined, for lack of their keys"});
  }
  return findings;
}

void ObjectSurvey::Examine(const std::string& key, std::string_view stored) {
  ++values_;
  std::string value(stored);
  const kube::ValueKeys* keys = encryption_ == nullptr ? nullptr : encryption_->For(key);
  if (keys != nullptr) {
    absl::StatusOr<kube::ValueKeys::Opened> opened = encryption_->OpenBlocking(*keys, stored, key);
    if (!opened.ok())
      return Add(Finding::Level::kProblem, key,
                 absl::StrCat("cannot be decrypted: ", opened.status().message()));
    value = std::move(opened->value);
  } else if (stored.starts_with("k8s:enc:")) {
    has_sealed_ = true;
    return;
  }
  if (reader_ == Reader::kPintle) return ExamineForPintle(key, value);
  if (!kube::IsOwnValue(value) || !IsOfBuiltInResource(key)) return;
  const std::vector<std::string> newer = kube::NewerFeaturesOf(kube::ParseStored(value));
  if (!newer.empty()) Add(Finding::Level::kWarning, key, absl::StrJoin(newer, "; "));
}

void ObjectSurvey::ExamineForPintle(const std::string& key, std::string_view value) {
  const absl::StatusOr<kube::DecodedValue> decoded = kube::DecodeValue(value);
  if (!decoded.ok()) {
    // Such as a PodSecurityPolicy, which no kube-apiserver serves any more either.
    if (!IsOfBuiltInResource(key))
      return Add(Finding::Level::kWarning, key,
                 absl::StrCat("will not be served: ", decoded.status().message()));
    return Add(Finding::Level::kProblem, key,
               absl::StrCat("cannot be decoded: ", decoded.status().message()));
  }
  const Json& object = decoded->object;
  const kube::Definition* definition = kube::BuiltInSchema().FindByKind(
      StringAt(object, {"apiVersion"}), StringAt(object, {"kind"}));
  std::string unknown = decoded->lost_field;
  if (unknown.empty() && definition != nullptr)
    unknown = kube::FindUnknownField(*definition, object);
  if (!unknown.empty())
    Add(Finding::Level::kProblem, key, "could not be updated, for its unknown field " + unknown);
}

void ObjectSurvey::Add(Finding::Level level, const std::string& key, const std::string& text) {
  findings_[key] = {level, health::kinds::kObjectsCheck, absl::StrCat(key, ": ", text)};
}

}  // namespace pintle::server::cli
