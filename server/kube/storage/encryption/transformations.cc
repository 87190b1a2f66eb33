#include "server/kube/storage/encryption/transformations.h"

#include <vector>

#include "server/kube/storage/encryption/encryption.h"

namespace pintle::server::kube {
namespace {

// As kube-apiserver, a value counts for its provider, "k8s:enc:aescbc:v1:", and for its key, "a:".
// A KMS provider's prefix includes its name.
std::vector<std::string_view> TransformerPrefixes(std::string_view stored) {
  if (stored.empty()) return {"unknown"};
  if (!stored.starts_with("k8s:enc:")) return {"identity"};
  size_t provider_end = 0;
  for (int colons = 0; colons < 4; ++colons) provider_end = stored.find(':', provider_end) + 1;
  const size_t name_end = stored.find(':', provider_end) + 1;
  if (stored.starts_with("k8s:enc:kms:")) return {stored.substr(0, name_end)};
  return {stored.substr(0, provider_end), stored.substr(provider_end, name_end - provider_end)};
}

}  // namespace

void Transformations::Count(std::string_view place, bool to_storage, std::string_view stored) {
  const GroupResource kind = ResourceAt(place);
  Labels labels{.resource = kind.group.empty() ? kind.resource : kind.resource + "." + kind.group,
                .to_storage = to_storage,
                .succeeded = !stored.empty(),
                .prefix = {}};
  for (const std::string_view prefix : TransformerPrefixes(stored)) {
    labels.prefix = prefix;
    const base::MutexLock lock(mutex_);
    if (counts_.size() < kMaxSeries || counts_.contains(labels)) ++counts_[labels];
  }
}

std::map<Transformations::Labels, uint64_t> Transformations::Read() const {
  const base::MutexLock lock(mutex_);
  return counts_;
}

void Transformations::DropUnless(absl::FunctionRef<bool(const std::string& resource)> exists) {
  const base::MutexLock lock(mutex_);
  std::erase_if(counts_, [&](const auto& each) { return !exists(each.first.resource); });
}

}  // namespace pintle::server::kube
