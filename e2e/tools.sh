# Gets the programs that tests need and that the machine lacks. They are unpacked into a cache, so nothing is installed and
# no root is needed. Sourced by test.sh, the benchmarks and the manual's build.

# shellcheck source=e2e/releases/build.sh
. "$root/e2e/releases/build.sh"

tool_cache=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/kvorum/tools
# Debian has dnsmasq in /usr/sbin, which is not on every PATH.
export PATH=$PATH:/usr/sbin:$tool_cache/debian/usr/bin:$tool_cache/debian/usr/sbin:$tool_cache/debian/bin:$tool_cache/debian/sbin

# Programs as command:Debian package.
debian_tools=(etcdctl:etcd-client etcd:etcd-server curl:curl openssl:openssl dnsmasq:dnsmasq-base ps:procps setpriv:util-linux
  script:bsdutils runc:runc prometheus:prometheus promtool:prometheus git:git patronictl:python3-etcd patronictl:patroni
  chromium:chromium strace:strace mkfs.ext4:e2fsprogs mount:mount faketime:faketime ss:iproute2 ip:iproute2 jq:jq)
# Its package is large, so it is added only to the runs that include Arm64ImagesIT.
arm64_emulator=qemu-aarch64-static:qemu-user-static

get_all_tools() {
  get_debian_tools
  get_languages
  build_go_programs || fail 'cannot build the Go test programs; see the errors above'
  get_python_clients || printf 'kvorum: cannot install the Python clients of etcd\n' >&2
  get_node_client || printf 'kvorum: cannot install the Node client of etcd\n' >&2
  get_azurite || printf 'kvorum: cannot install Azurite\n' >&2
  build_last_release || printf 'kvorum: cannot build the last release\n' >&2
}

# A program that cannot be had is named, and its tests are skipped later.
get_debian_tools() {
  local tool packages=() libraries log
  for tool in "${debian_tools[@]}"; do
    command -v "${tool%%:*}" >/dev/null || packages+=("${tool##*:}")
  done
  if [ ${#packages[@]} -gt 0 ]; then
    printf "kvorum: unpacking Debian's %s into %s\n" "${packages[*]}" "$tool_cache" >&2
    mkdir -p "$tool_cache"
    log=$(unpack_debian "${packages[@]}" 2>&1 </dev/null) \
      || printf 'kvorum: that failed (%s); install these packages yourself\n' "${log##*$'\n'}" >&2
  fi
  for libraries in "$tool_cache"/debian/{,usr/}lib/*-linux-gnu{,/pulseaudio}; do
    [ ! -d "$libraries" ] || export LD_LIBRARY_PATH=${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$libraries
  done
}

# apt verifies the packages, and adds those that they need and the machine lacks. The gate runs two of these side by side.
unpack_debian() (
  local file
  work=$(mktemp -d "$tool_cache/apt.XXXXXX") || return
  trap 'rm -rf "$work"' EXIT
  local apt=(apt-get -q -o Dir::State::Lists="$work/lists" -o Dir::Cache="$work" -o Debug::NoLocking=1 -o APT::Sandbox::User=root)
  mkdir -p "$work"/{lists,archives}/partial
  "${apt[@]}" update && "${apt[@]}" install -y --download-only --no-install-recommends "$@" || return
  for file in "$work"/archives/*.deb; do
    dpkg-deb -x "$file" "$tool_cache/debian" || return
  done
)

# Debian's Go is too old.
get_go() {
  has_go && return
  get_conda go go-nocgo 1.27 'the tests with etcd need Go 1.27 or later'
  PATH=$conda_bin:$PATH
}

# Go itself says whether it is new enough for go.mod, because an older one may download the release that is required.
has_go() {
  go list -C "$root/e2e/go/etcd" -m >/dev/null 2>&1
}

# Debian's Node is too old for the console's build.
get_languages() {
  get_go
  has_node && return
  get_conda node nodejs 26 'the tests of the console, of Azure and of the Node client need Node 26 or later'
  PATH=$conda_bin:$PATH
}

has_node() {
  node -e 'process.exit(+(parseInt(process.versions.node) < 26))' 2>/dev/null
}

# All Go modules have the same flags, so that they share Go's build cache.
go_flags=(-trimpath -buildvcs=false '-ldflags=-s -w' -gcflags=all=-dwarf=false)

# Builds etcd, Kubernetes' storage tests and fake-gcs-server into target/tools/bin, where the tests look first. Go skips what is up to date.
# Without Go, the tests are skipped later.
build_go_programs() {
  local bin=$root/target/tools/bin
  mkdir -p "$bin"
  link_old_etcd "$bin"
  has_go || return 0
  build_etcd || return
  write_tool go-run-with-etcd env CGO_ENABLED=0 "$(command -v go)" run -C "$root/e2e/go/etcd" "${go_flags[@]}"
  # Most of what Kubernetes' store imports never runs, so optimizing it would only take time.
  CGO_ENABLED=0 GOGC=400 go test -C "$root/e2e/go/kubernetes" -c -vet=off "${go_flags[@]}" '-gcflags=k8s.io/...=-N -l -dwarf=false' \
    -o "$bin/kubernetes-storage-tests" . || return
  # The tag leaves out a third of Google's client. The module has the versions of the one above, so gRPC is compiled already.
  CGO_ENABLED=0 GOGC=400 go build -C "$root/e2e/go/gcs" "${go_flags[@]}" -tags disable_grpc_modules \
    '-gcflags=cloud.google.com/...=-N -l -dwarf=false' -o "$bin/fake-gcs-server" . || return
  PATH=$bin:$PATH
}

build_etcd() {
  local bin=$root/target/tools/bin name
  [ -x "$bin/etcd" ] || printf 'kvorum: building the Go test programs; the first build takes minutes\n' >&2
  CGO_ENABLED=0 GOGC=400 go build -C "$root/e2e/go/etcd" "${go_flags[@]}" -o "$bin/etcd" . || return
  for name in etcdctl etcdutl goclient clouddisk delayline; do
    ln -sf etcd "$bin/$name"
  done
}

# build_control_plane DIRECTORY: builds the programs of Kubernetes that KVORUM_KUBERNETES_DIR must have.
build_control_plane() {
  local module=$root/e2e/go/controlplane version name
  version=$(go list -C "$module" -m -f '{{.Version}}' k8s.io/kubernetes) || return
  [ -x "$1/controlplane" ] || printf 'kvorum: building Kubernetes %s; the first build takes many minutes\n' "$version" >&2
  # Without a version the API server reports v0.0.0, and Helm rejects the charts.
  CGO_ENABLED=0 GOGC=400 go build -C "$module" "${go_flags[@]}" "-ldflags=-s -w -X k8s.io/component-base/version.gitVersion=$version" \
    -o "$1/controlplane" . || return
  for name in kube-apiserver kube-controller-manager kube-scheduler kubectl; do
    ln -sf controlplane "$1/$name"
  done
}

# link_old_etcd DIRECTORY: links old-etcd and old-etcdctl to a release on the PATH that still has API v2.
link_old_etcd() {
  local etcd
  while read -r etcd; do
    if [[ $("$etcd" --version) == 'etcd Version: 3.'[45].* ]]; then
      ln -sf "$etcd" "$1/old-etcd"
      ln -sf "${etcd}ctl" "$1/old-etcdctl"
      return
    fi
  done < <(type -ap etcd)
  printf 'kvorum: the tests of API v2 need etcd 3.4 on the PATH\n' >&2
}

get_python_clients() {
  local venv
  get_venv python-clients "$root/e2e/python/requirements.txt" || return
  write_tool python-with-etcd "$venv/bin/python"
  write_tool pyclient "$venv/bin/python" "$root/e2e/python/client.py"
}

get_node_client() {
  local packages
  has_node && get_node_packages node-client "$root/e2e/node" || return
  write_tool node-with-etcd env "NODE_PATH=$packages/node_modules" "$(command -v node)"
  write_tool nodeclient "$root/target/tools/bin/node-with-etcd" "$root/e2e/node/client.js"
}

get_azurite() {
  local packages
  has_node && get_node_packages azurite "$root/e2e/azurite" \
    && write_tool azurite-blob "$(command -v node)" "$packages/node_modules/.bin/azurite-blob"
}

# get_node_packages NAME SOURCE: sets packages to a directory in the cache. Each version of the lock file has its own.
get_node_packages() {
  local source=$2
  packages=$tool_cache/$1-$(sha256sum <"$source/package-lock.json" | cut -c1-12)
  if [ ! -e "$packages/complete" ]; then
    printf 'kvorum: installing %s into %s\n' "$1" "$tool_cache" >&2
    mkdir -p "$packages"
    cp "$source"/package{,-lock}.json "$packages"
    (cd "$packages" && npm ci --ignore-scripts --no-audit --no-fund >&2 && touch complete) || return
  fi
}

# write_tool NAME WORD...: makes a command a program of target/tools/bin.
write_tool() {
  local file=$root/target/tools/bin/$1
  shift
  printf '#!/usr/bin/env bash\nexec %s "$@"\n' "${*@Q}" >"$file"
  chmod +x "$file"
}

# get_venv NAME REQUIREMENTS: sets venv to a Python environment in the cache. Each version of the requirements has its own.
get_venv() {
  local python=python3
  venv=$tool_cache/$1-$(sha256sum <"$2" | cut -c1-12)
  [ ! -e "$venv/complete" ] || [ ! -x "$venv/bin/python" ] || return 0
  if ! python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 15))' 2>/dev/null; then
    get_conda python python 3.15 "$1 needs Python 3.15 or later, with venv,"
    python=$conda_bin/python
    [ -x "$python" ] || return
  fi
  printf 'kvorum: installing %s into %s\n' "$1" "$tool_cache" >&2
  "$python" -m venv --clear "$venv" \
    && "$venv/bin/python" -m pip install -q --disable-pip-version-check --no-compile -r "$2" \
    && touch "$venv/complete"
}

# get_conda PROGRAM PACKAGE VERSION ADVICE: sets conda_bin to the directory for the program in that version or a later one.
get_conda() {
  local conda
  conda_bin=$tool_cache/$1-$3/bin
  [ ! -x "$conda_bin/$1" ] || return 0
  if conda=$(command -v micromamba || command -v mamba || command -v conda); then
    printf "kvorum: unpacking conda-forge's %s into %s\n" "$2" "$tool_cache" >&2
    CONDA_PKGS_DIRS=$tool_cache/conda "$conda" create -qy -p "${conda_bin%/bin}" --override-channels -c conda-forge "$2>=$3" >&2 && return
  fi
  printf 'kvorum: %s on the PATH\n' "$4" >&2
}
