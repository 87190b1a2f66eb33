// CRC-32C (Castagnoli), as in iSCSI: the checksum of our log and of the peers' frames.
//
// Extend(0, bytes) is the checksum of bytes; Extend(Extend(0, a), b) that of a and b behind each
// other. ISA-L computes it. Link pintle_crc32c.
#pragma once

#include <cstdint>
#include <string_view>

namespace pintle::base {

uint32_t ExtendCrc32c(uint32_t crc, std::string_view bytes);

// The checksum of two texts behind each other, from their own checksums.
uint32_t ConcatCrc32c(uint32_t first, uint32_t second, uint32_t second_bytes);

inline uint32_t Crc32c(std::string_view bytes) { return ExtendCrc32c(0, bytes); }

}  // namespace pintle::base
