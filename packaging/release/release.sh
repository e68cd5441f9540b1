# `./kvorum release`: sourced by the launcher, whose functions and variables it uses.
# shellcheck shell=bash disable=SC2154

CYCLONEDX=org.cyclonedx:cyclonedx-maven-plugin:2.9.3
PROJECT_URL=https://github.com/${GITHUB_REPOSITORY:-kvorum/kvorum}

release_usage() {
  cat <<'TEXT'
Usage: ./kvorum release [--arm64-images DIRECTORY] [--push REGISTRY/PREFIX [--insecure] [--no-build]] [--check]

Builds a release in target/release, with SBOMs and checksums. It does not sign anything.
It needs an amd64 machine and a clean Git tree. See docs/develop/releasing.md.

  --arm64-images DIRECTORY  use the images that `./kvorum images` built on an arm64 machine; they have AOT caches
  --push REGISTRY/PREFIX    also push the images to REGISTRY/PREFIX, and the charts to REGISTRY/PREFIX/charts
  --insecure                allow a registry with plain HTTP or an untrusted certificate
  --no-build                push the release that is in target/release
  --check                   only check the Git tree and the versions
TEXT
}

release() {
  local arm64_images='' prefix='' insecure='' no_build='' check='' version out=$root/target/release work=$root/target/release.work
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) release_usage; return ;;
      --check) check=yes ;;
      --insecure) insecure=yes ;;
      --no-build) no_build=yes ;;
      --push)
        [[ ${2:-} =~ ^[a-zA-Z0-9][a-zA-Z0-9.:-]*(/[a-z0-9._-]+)+/?$ ]] \
          || fail '--push takes a registry and a prefix, such as registry.example.org/kvorum'
        prefix=${2%/}
        shift
        ;;
      --arm64-images)
        [ $# -ge 2 ] || fail "$1 needs a value"
        arm64_images=$2
        shift
        ;;
      *) fail "unknown flag $1; see ./kvorum release --help" ;;
    esac
    shift
  done
  [[ -n $prefix || -z $insecure$no_build ]] || fail '--insecure and --no-build need --push'
  version=$(sed -n 's,^  <version>\(.*\)</version>$,\1,p' "$root/pom.xml")
  need git
  check_tree
  check_versions
  [ -z "$check" ] || { printf 'kvorum: %s can be released\n' "$version"; return; }
  [ -n "$no_build" ] || build_release
  [ -z "$prefix" ] || push_release
}

build_release() {
  check_machine
  find_jdk

  umask 022
  # The user's local settings must not end up in the release.
  unset KVORUM_JAVA_OPTS KVORUM_BUILD
  rm -rf "$out" "$work"
  mkdir -p "$out" "$work"
  release_programs
  release_images
  release_clients
  release_plugin
  release_manifests
  release_sboms
  release_test_input
  release_checksums
  rm -rf "$work"
  (cd "$out" && du -h --apparent-size -- *)
  printf 'kvorum: release %s is in %s\n' "$version" "${out#"$PWD/"}"
}

need() {
  local program
  for program; do
    command -v "$program" >/dev/null || fail "release needs the program $program, which is not on the PATH"
  done
}

check_tree() {
  local changes
  changes=$(git -C "$root" status --porcelain) || fail "release needs a Git checkout, but $root is not one"
  [ -z "$changes" ] || fail "some changes are not committed; commit or remove them:"$'\n'"$changes"
}

check_versions() {
  local wrong
  [[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+(-rc\.[0-9]+)?$ ]] \
    || fail "pom.xml has the version '$version'; a release needs one such as 1.2.3 or 1.2.3-rc.1"
  wrong=$(
    cd "$root" || exit
    {
      grep -HE '^(version|appVersion| +image):' manifests/charts/*/Chart.yaml
      grep -HE 'image: "?ghcr.io/[^/]+/(store|operator):|app.kubernetes.io/version:' manifests/*.yaml
      grep -HE '^  version:' manifests/samples/production*.yaml
      grep -HE '^ +default: [0-9]+\.[0-9]+\.' manifests/charts/kvorum/files/crds/storeclusters.kvorum.io.yaml
      grep -Hm1 '^## [0-9]' CHANGELOG.md || echo 'CHANGELOG.md: no section'
    } | grep -vE "[ :\"]${version//./\\.}\"?\$" || :
  )
  [ -z "$wrong" ] || fail "pom.xml has the version $version, but these lines have another version:"$'\n'"$wrong"
}

check_machine() {
  local image
  [ "$(uname -m)" = x86_64 ] || fail 'release runs on amd64. On arm64 run ./kvorum images, and pass its archives with --arm64-images'
  need helm kubectl dpkg-deb go curl jq unzip
  for image in store operator; do
    [ -z "$arm64_images" ] || [ -r "$arm64_images/$image-arm64.tar" ] \
      || fail "$arm64_images/$image-arm64.tar does not exist; build it with ./kvorum images --platform arm64"
  done
}

step() {
  printf 'kvorum: release: building %s\n' "$1" >&2
}

# Packs the directory $2 of $work as the file $1 of the release.
pack() {
  tar -czf "$out/$1" --sort=name --owner=0 --group=0 --numeric-owner -C "$work" "$2"
}

# The Debian package, and its programs as an archive for other distributions.
release_programs() {
  step 'the Debian package and the programs'
  rm -rf "$root/packaging/deb/target"
  package
  cp "$root/packaging/deb/target/kvorum_${version}_amd64.deb" "$out"
  dpkg-deb -x "$out/kvorum_${version}_amd64.deb" "$work/deb"
  mv "$work/deb/usr/lib/kvorum" "$work/kvorum-$version"
  cp "$root/LICENSE" "$work/kvorum-$version"
  pack "kvorum-$version-linux-amd64.tar.gz" "kvorum-$version"
}

release_images() {
  local platforms=amd64,arm64 image platform
  step 'the images'
  mkdir -p "$root/target/images"
  if [ -n "$arm64_images" ]; then
    platforms=amd64
    [ "$arm64_images" -ef "$root/target/images" ] || cp "$arm64_images"/{store,operator}-arm64.tar "$root/target/images"
  fi
  "$root/kvorum" images --platform $platforms
  for image in store operator; do
    for platform in amd64 arm64; do
      [[ $(tar --warning=no-unknown-keyword -xOf "$root/target/images/$image-$platform.tar" index.json) == *"/$image:$version\""* ]] \
        || fail "$image-$platform.tar is not the image of $version; build it from this commit"
      cp "$root/target/images/$image-$platform.tar" "$out/$image-$version-$platform.oci.tar"
      unpack_image "$root/target/images/$image-$platform.tar" "$work/$image-$platform"
    done
  done
}

# Unpacks the layers of the archive $1 into $2/files.
unpack_image() {
  local blob
  mkdir -p "$2/files"
  tar --warning=no-unknown-keyword -xf "$1" -C "$2"
  for blob in "$2"/blobs/sha256/*; do
    ! gzip -t "$blob" 2>/dev/null || tar --warning=no-unknown-keyword --no-same-owner -xzf "$blob" -C "$2/files"
  done
}

release_clients() {
  step 'the clients for macOS and Windows'
  "$root/packaging/release/clients.sh" "$work/kvorum-clients"
  pack "kvorum-clients-$version.tar.gz" kvorum-clients
}

# The plugin's archive for Linux takes its jars, and the Java runtime, from the operator's image.
release_plugin() {
  local platform image plugin
  step 'the kubectl plugin'
  for platform in amd64 arm64; do
    image=$work/operator-$platform plugin=$work/$platform/kubectl-kvorum
    mkdir -p "$plugin"
    cp -a "$image"/files/opt/kvorum/{java,lib} "$plugin"
    sed -n "/^-cp\$/{n;s,/opt/kvorum/,,g;p}" "$image/files/opt/kvorum/kubectl.args" >"$plugin/kubectl.classpath"
    cp "$root"/{LICENSE,packaging/programs.sh,packaging/release/kubectl-kvorum,packaging/kubectl/kubectl_complete-kvorum} "$plugin"
    if [ $platform = amd64 ]; then
      train_kubernetes "$plugin" kubectl status
      [ -s "$plugin/kubectl.aot" ] || fail 'the plugin has no AOT cache; see the error above'
    fi
    work=$work/$platform pack "kubectl-kvorum-$version-linux-$platform.tar.gz" kubectl-kvorum
  done
  krew_manifest >"$out/krew-kvorum-$version.yaml"
}

krew_manifest() {
  local platform
  cat <<YAML
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: kvorum
spec:
  version: v$version
  homepage: $PROJECT_URL
  shortDescription: Inspect and operate Kvorum store clusters
  description: |
    Shows how a StoreCluster is and what to do next, and what the operator would do for an edit.
    Moves the leader, replaces members, and collects logs and reports.
  caveats: On macOS the plugin needs Java 25 or later, in JAVA_HOME or on the PATH.
  platforms:
YAML
  for platform in amd64 arm64; do
    krew_platform "os: linux, arch: $platform" "kubectl-kvorum-$version-linux-$platform.tar.gz" kubectl-kvorum
  done
  # On Windows, Krew can only start an .exe file.
  krew_platform 'os: darwin' "kvorum-clients-$version.tar.gz" kvorum-clients
}

# krew_platform LABELS ARCHIVE DIRECTORY_IN_THE_ARCHIVE
krew_platform() {
  cat <<YAML
    - selector:
        matchLabels: {$1}
      uri: $PROJECT_URL/releases/download/v$version/$2
      sha256: "$(sha256sum <"$out/$2" | cut -d' ' -f1)"
      bin: $3/kubectl-kvorum
YAML
}

release_manifests() {
  step 'the charts and the install YAML'
  helm package "$root"/manifests/charts/*/ --destination "$out" >/dev/null
  kubectl kustomize "$root/manifests" >"$out/install-$version.yaml"
}

# Runs Maven, and shows its output only when it fails.
quiet_maven() {
  maven -T 1C "$@" >"$work/maven.log" 2>&1 || { tail -n 40 "$work/maven.log" >&2; fail "Maven failed; its output is in $work/maven.log"; }
}

# The module of the Debian package depends on the jars of the store's image, and the plugin's module on those of the operator's.
release_sboms() {
  step 'the SBOMs'
  quiet_maven -Dquick -Dmaven.test.skip -pl packaging/deb,operator/plugin -am package "$CYCLONEDX:makeBom" \
    -Dcyclonedx.skipNotDeployed=false -DoutputFormat=json -DprojectType=application -DincludeProvidedScope=false
  "$root/packaging/release/sbom.sh" store "$root/packaging/deb/target/bom.json" "$work"/store-*/files >"$out/store-$version.cdx.json"
  "$root/packaging/release/sbom.sh" operator "$root/operator/plugin/target/bom.json" "$work"/operator-*/files \
    >"$out/operator-$version.cdx.json"
}

# The tests that read this input also write it. CI=true makes them fail instead of being skipped.
release_test_input() {
  step 'the test input for later versions'
  (. "$root/e2e/tools.sh" && build_go_programs) || fail "cannot build the tests' etcdctl"
  # Failsafe would fail on the summary of an earlier run.
  rm -f "$root"/{*,*/*}/target/failsafe-reports/failsafe-summary.xml
  CI=true quiet_maven verify -Dquick -pl e2e/store,operator -am -Dtest=ReleasedPodsTest,ReleasedRecordsTest -Dit.test=ReleasedDataIT \
    -Dgroups='none()|store' -Drelease.keep="$work/$version"
  git -C "$root" rev-parse HEAD >"$work/$version/commit"
  pack "test-input-$version.tar.gz" "$version"
}

# The signature of this one file will cover all others. A build runs downloaded code, so it never gets the key.
release_checksums() {
  step 'the checksums'
  (cd "$out" && sha256sum -- * >"$work/SHA256SUMS")
  mv "$work/SHA256SUMS" "$out"
}

# Prints NAME:VERSION@DIGEST for each image and chart. The release workflow signs these lines.
push_release() {
  (cd "$out" && sha256sum --check --strict --quiet SHA256SUMS) || fail "$out is not a complete release; build it again"
  need helm curl
  push_images
  push_charts
}

push_images() {
  local name
  mkdir -p "$work"
  for name in {store,operator}-{amd64,arm64}; do
    ln -sf "$out/${name%-*}-$version-${name#*-}.oci.tar" "$work/$name.tar"
  done
  "$root/kvorum" images --no-build --output "$work" --push "$prefix" ${insecure:+--insecure} | grep @sha256: \
    || fail 'cannot push the images; repeat the command with --no-build'
  rm -rf "$work"
}

push_charts() {
  local chart output flags=()
  # Helm does not fall back from HTTPS to HTTP.
  if [ -n "$insecure" ]; then
    flags=(--insecure-skip-tls-verify)
    curl --silent --insecure --max-time 30 --output /dev/null "https://${prefix%%/*}/v2/" || flags=(--plain-http)
  fi
  for chart in kvorum kvorum-cluster; do
    output=$(helm push "$out/$chart-$version.tgz" "oci://$prefix/charts" "${flags[@]}" 2>&1) && [[ $output =~ Digest:\ (sha256:[0-9a-f]+) ]] \
      || fail "cannot push the chart $chart: $output"$'\n''Log in with `helm registry login`, and repeat the command with --no-build.'
    printf '%s\n' "$prefix/charts/$chart:$version@${BASH_REMATCH[1]}"
  done
}
