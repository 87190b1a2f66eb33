// What glibc 2.28 and its kernel headers lack. The tarball is built with them. Any thread.
#pragma once

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <malloc.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>

// These numbers are the same on amd64 and arm64.
#ifndef SYS_pidfd_send_signal
#define SYS_pidfd_send_signal 424
#endif
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif
#ifndef SYS_close_range
#define SYS_close_range 436
#endif
#ifndef SYS_pidfd_getfd
#define SYS_pidfd_getfd 438
#endif
#ifndef CIFS_SUPER_MAGIC
#define CIFS_SUPER_MAGIC 0xFF534D42
#define SMB2_SUPER_MAGIC 0xFE534D42
#endif
#ifndef CEPH_SUPER_MAGIC
#define CEPH_SUPER_MAGIC 0x00c36400
#endif
#ifndef FUSE_SUPER_MAGIC
#define FUSE_SUPER_MAGIC 0x65735546
#endif

namespace pintle::base {

// Closes the descriptors from `first` on that /proc lists. False if it cannot be read.
inline bool CloseListedFrom(int first) {
  const int directory = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return false;
  alignas(dirent64) char entries[4096];
  long bytes = 0;
  while ((bytes = syscall(SYS_getdents64, directory, entries, sizeof(entries))) > 0) {
    for (long at = 0; at < bytes;) {
      const auto* const entry = reinterpret_cast<const dirent64*>(entries + at);
      const int number = static_cast<int>(std::strtol(entry->d_name, nullptr, 10));
      if (entry->d_name[0] != '.' && number >= first && number != directory) close(number);
      at += entry->d_reclen;
    }
  }
  close(directory);
  return bytes == 0;
}

// closefrom(3). It does not allocate, so a child may call it before exec.
inline void CloseFrom(int first) {
#if __GLIBC_MINOR__ >= 34
  closefrom(first);
#else
  if (syscall(SYS_close_range, first, ~0U, 0) == 0 || CloseListedFrom(first)) return;
  rlimit limit{};  // the last resort, since it can be a billion
  getrlimit(RLIMIT_NOFILE, &limit);
  for (rlim_t number = first; number < limit.rlim_cur; ++number) close(static_cast<int>(number));
#endif
}

struct HeapBytes {
  size_t used;
  size_t free;
};

extern "C" [[gnu::weak]] int MallocExtension_GetNumericProperty(const char* name, size_t* value);

inline HeapBytes HeapUse() {
  size_t used = 0, all = 0;
  if (MallocExtension_GetNumericProperty != nullptr) {  // tcmalloc, which the programs have
    MallocExtension_GetNumericProperty("generic.current_allocated_bytes", &used);
    MallocExtension_GetNumericProperty("generic.heap_size", &all);
    return {used, all - used};
  }
#if __GLIBC_MINOR__ >= 33
  const struct mallinfo2 heap = mallinfo2();
  return {heap.uordblks + heap.hblkhd, heap.fordblks};
#else
  // Its fields overflow at 2 GiB, which tests do not reach.
  const struct mallinfo heap = mallinfo();
  return {static_cast<size_t>(heap.uordblks) + heap.hblkhd, static_cast<size_t>(heap.fordblks)};
#endif
}

}  // namespace pintle::base
