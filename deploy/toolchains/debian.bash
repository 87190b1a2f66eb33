# Sourced by deploy/setup, which sets `scope` and `build`: the packages of Debian 12 and 13.

suite=$(. /etc/os-release 2>/dev/null && [ "${ID:-}" = debian ] && echo "${VERSION_CODENAME:-}") || suite=
is_debian() { [[ $suite == @(bookworm|trixie) ]] && command -v apt-get >/dev/null; }

libraries=(  # docs/decisions/0002-dependencies.md
  libasio-dev libprotobuf-dev libleveldb-dev libsnappy-dev libxxhash-dev libcrypt-dev libabsl-dev libnghttp2-dev libssl-dev
  libsodium-dev libcli11-dev libspdlog-dev libyaml-dev nlohmann-json3-dev libre2-dev libsimdjson-dev
  zlib1g-dev libisal-dev libzstd-dev libexpat1-dev libcurl4-openssl-dev libgoogle-perftools-dev libjs-chart.js
)
packages=(g++ cmake ninja-build ccache mold pkg-config protobuf-compiler git python3 "${libraries[@]}")
[ $build = yes ] || packages=(python3)
packaging=(debhelper patchelf ca-certificates openssl python3-h2)  # the last two: bench/apiserver, also for deploy/optimize
test_tools=(etcd-client libgtest-dev libgmock-dev openssl curl)
node_tools=(iproute2 curl)
case $scope in
  build) packages+=("${packaging[@]}") ;;
  cluster) command -v etcdctl >/dev/null || packages+=(etcd-client) ;;
  nodes) packages+=(etcd-client "${node_tools[@]}") ;;
  tests) packages+=("${test_tools[@]}") ;;
  arm64) packages+=("${test_tools[@]}" g++-aarch64-linux-gnu qemu-user) ;;
  all) packages+=(
    "${packaging[@]}" "${node_tools[@]}" "${test_tools[@]}" libbenchmark-dev
    clang-format clang-tidy-22 clang libclang-rt-dev valgrind patch mypy procps strace
    chromium-headless-shell  # tests/e2e/web_ui/test_page.py
    python3-grpcio python3-yaml  # tests/e2e/security/grpc_peers.py, tests/upstream/components
    mmdebstrap openssh-client zsh  # tests/release/package
  ) ;;
esac

missing=()
for package in "${packages[@]}"; do
  dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null | grep -qx installed || missing+=("$package")
done

# Debian's kubectl is unpacked into build/tools, not installed: another vendor's package may own /usr/bin/kubectl, and the
# tests must run Debian's.
kubectl_dir=build/tools/kubernetes-client
need_kubectl=no
[ $scope = build ] || [ -x "$kubectl_dir/usr/bin/kubectl" ] || need_kubectl=yes
if [ $scope = cluster ] && command -v kubectl >/dev/null; then need_kubectl=no; fi
# So are the etcd releases that the tests compare with (deploy/fetch-etcd).
need_etcd=()
for series in 3.4 3.5; do
  [[ $scope != @(tests|all) ]] || [ -x "build/tools/etcd-$series/usr/bin/etcd" ] || need_etcd+=("$series")
done

as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

debian_can_install() { [ ${#missing[@]} -eq 0 ] || as_root true 2>/dev/null; }

debian_check() {
  [ ${#missing[@]} -eq 0 ] || say "missing packages: ${missing[*]}"
  [ $need_kubectl = no ] || say "missing: $kubectl_dir"
  [ ${#need_etcd[@]} -eq 0 ] || say "missing: etcd ${need_etcd[*]} in build/tools"
  [ ${#missing[@]} -eq 0 ] && [ $need_kubectl = no ] && [ ${#need_etcd[@]} -eq 0 ]
}

fetch_kubectl() {
  say "downloading Debian's kubectl"
  mkdir -p build/tools
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  . deploy/suite_apt.bash
  # The first way needs no root, but must recognize the mirror.
  suite_apt "$suite" "$scratch" || { as_root apt-get update -qq; apt=(apt-get -qq -o APT::Sandbox::User=root); }
  local name=kubectl/$suite
  [ "$suite" != bookworm ] || name=kubernetes-client
  (cd "$scratch" && "${apt[@]}" download "$name")
  rm -rf "$kubectl_dir.new" && dpkg-deb -x "$scratch"/*.deb "$kubectl_dir.new"
  rm -rf "$kubectl_dir" && mv "$kubectl_dir.new" "$kubectl_dir"
}

fetch_arm64_libraries() {
  local root link
  root=$(deploy/fetch-debian --architecture arm64 arm64 "${libraries[@]}" libgtest-dev libgmock-dev libstdc++6)
  find "$root/usr/lib" -lname '/*' | while read -r link; do  # the linker would follow them out of the directory
    ln -sfnr "$root$(readlink "$link")" "$link"
  done
}

debian_install() {
  if [ ${#missing[@]} -gt 0 ]; then
    say "updating the package lists"
    as_root apt-get update -qq
    say "installing ${#missing[@]} packages: ${missing[*]}"
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
  fi
  [ $need_kubectl = no ] || fetch_kubectl
  [ $scope != arm64 ] || fetch_arm64_libraries
  for series in "${need_etcd[@]}"; do
    say "downloading Debian's etcd $series"
    deploy/fetch-etcd "$series" >/dev/null || say "could not download etcd $series; the tests that need it will fail"
  done
}
