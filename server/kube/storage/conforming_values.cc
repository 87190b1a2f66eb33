#include "server/kube/storage/conforming_values.h"

#include <array>
#include <atomic>
#include <cstdint>

#include "absl/hash/hash.h"
#include "object/model/kinds/structural/custom_shape.h"

namespace pintle::server::kube {
namespace {

// Only the pages that are used take memory.
std::array<std::atomic<uint64_t>, size_t{1} << 19> conforming_hashes;

uint64_t ConformingHash(const Resource& custom, std::string_view value) {
  return absl::HashOf(custom.crd->identity, custom.version, value);
}

}  // namespace

bool IsKnownToConform(const Resource& custom, std::string_view value) {
  const uint64_t hash = ConformingHash(custom, value);
  return conforming_hashes[hash % conforming_hashes.size()].load(std::memory_order_relaxed) == hash;
}

bool HasKnownOneSchema(const Resource& resource, int64_t create_revision) {
  const CustomDefinition* crd = resource.crd.get();
  return crd != nullptr && create_revision > crd->unedited_since && resource.converter == nullptr &&
         resource.to_stored == nullptr;
}

void NoteConforming(const Resource& custom, std::string_view value) {
  const uint64_t hash = ConformingHash(custom, value);
  conforming_hashes[hash % conforming_hashes.size()].store(hash, std::memory_order_relaxed);
}

}  // namespace pintle::server::kube
