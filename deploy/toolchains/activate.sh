# Sourced, with the repository's path in `root`: uses build/conda's programs and libraries if deploy/setup has chosen them.
if [ -e "$root/build/uses-conda" ]; then
  export PATH="$root/build/conda/bin:$PATH" CMAKE_TOOLCHAIN_FILE="$root/deploy/toolchains/conda.cmake"
fi

# A unit needs up to 3 GB, and a container on a laptop has many cores and little memory.
export CMAKE_BUILD_PARALLEL_LEVEL="${CMAKE_BUILD_PARALLEL_LEVEL:-$(
  awk -v cores="$(nproc)" '/^MemTotal/ { fit = int($2 / 2500000); print fit < 1 ? 1 : fit < cores ? fit : cores }' /proc/meminfo)}"
