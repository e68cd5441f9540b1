#!/usr/bin/env bash
# Prints the CycloneDX SBOM of an image: sbom.sh NAME SBOM_OF_ITS_JARS UNPACKED_IMAGE...
# It adds what Maven does not know, from the image's files for each platform.
set -euo pipefail
shopt -s inherit_errexit nullglob

# Scanners look up Debian's advisories by release and source package.
debian_packages() {
  local file name version
  name=$(field "$1/etc/os-release" ID) version=$(field "$1/etc/os-release" VERSION_ID)
  jq --null-input --arg name "$name" --arg version "$version" '{type: "operating-system", $name, $version}'
  for file in "$1"/var/lib/dpkg/status.d/*; do
    jq --null-input --raw-input --arg distro "$name-$version" '
      [inputs | capture("^(?<key>[A-Za-z]+): (?<value>[^ ]+)")] | from_entries
      | {type: "library", name: .Package, version: .Version,
         purl: @uri "pkg:deb/debian/\(.Package)@\(.Version)?arch=\(.Architecture)&distro=\($distro)&upstream=\(.Source // .Package)"}' "$file"
  done
}

java_runtime() {
  local version
  version=$(field "$1/opt/kvorum/java/release" JAVA_VERSION)
  jq --null-input --arg version "$version" '{type: "platform", name: "openjdk", $version, purl: "pkg:generic/openjdk@\($version)",
    cpe: "cpe:2.3:a:oracle:openjdk:\($version):*:*:*:*:*:*:*", licenses: [{expression: "GPL-2.0-only WITH Classpath-exception-2.0"}]}'
}

# The bundler lists each library that it has put into the console's page.
npm_libraries() {
  local jar
  for jar in "$1"/opt/kvorum/lib/*console-*.jar; do
    unzip -p "$jar" '*/assets/licenses.txt' | jq --null-input --raw-input --exit-status '
      inputs | capture("^## (?<name>[^ ]+) - (?<version>[^ ]+)( [(](?<license>.+)[)])?$")
      | {type: "library", name, version, purl: "pkg:npm/\(.name | sub("@"; "%40"))@\(.version)", licenses: [{expression: (.license // empty)}]}'
  done
}

# Prints the value of the line $2=VALUE in the file $1.
field() {
  grep "^$2=" "$1" | cut -d= -f2 | tr -d '"'
}

for image in "${@:3}"; do
  debian_packages "$image"
  java_runtime "$image"
  npm_libraries "$image"
done | jq --slurp --arg name "kvorum/$1" --slurpfile jars "$2" '
  (unique | map(.["bom-ref"] = (.purl // .name))) as $added
  | $jars[0]
  | .metadata.component as $program
  | .metadata.component = {type: "container", "bom-ref": $name, $name, version: $program.version}
  | .components += [$program] + $added
  | .dependencies += [{ref: $name, dependsOn: [($program, $added[])["bom-ref"]]}]'
