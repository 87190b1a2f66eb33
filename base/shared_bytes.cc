#include "base/shared_bytes.h"

namespace pintle::base {

void SharedBytes::Free(Buffer* buffer) {
#if defined(__cpp_sized_deallocation)
  ::operator delete(buffer, sizeof(Buffer) + buffer->size);  // spares the allocator a lookup
#else
  ::operator delete(buffer);
#endif
}

}  // namespace pintle::base
