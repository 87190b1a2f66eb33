// The CPU architecture that this binary is compiled for, under Go's name for it (GOARCH).
#pragma once

namespace pintle::base {

inline constexpr char kArchitecture[] =
#if defined(__x86_64__)
    "amd64";
#elif defined(__aarch64__)
    "arm64";
#elif defined(__powerpc64__) && defined(__LITTLE_ENDIAN__)
    "ppc64le";
#elif defined(__s390x__)
    "s390x";
#elif defined(__riscv) && __riscv_xlen == 64
    "riscv64";
#else
    "unknown";
#endif

}  // namespace pintle::base
