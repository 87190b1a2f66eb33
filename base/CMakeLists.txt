pintle_library(pintle_base
  SOURCES byte_codec.cc crc32c.cc hash64.cc percent.cc
  DEPS absl::status absl::statusor absl::strings absl::any_invocable absl::time pintle_xxhash)
