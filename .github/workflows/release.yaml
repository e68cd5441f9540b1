# Builds, checks, signs and pushes the release of a tag, and leaves a draft on GitHub. See docs/develop/releasing.md.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  gate:
    uses: ./.github/workflows/gate.yaml

  # Only a JVM of the same platform can make an image's start-up caches.
  arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25"}
      - run: ./kvorum images --platform arm64
      - uses: actions/upload-artifact@v4
        with: {name: arm64-images, path: target/images/*-arm64.tar, if-no-files-found: error}

  release:
    needs: [gate, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    permissions:
      contents: write
      packages: write
      id-token: write
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25"}
      - uses: azure/setup-helm@v4
      - uses: azure/setup-kubectl@v4
      - uses: sigstore/cosign-installer@v3
      - uses: anchore/scan-action/download-grype@v6
        id: grype
      - run: sudo apt-get update -q && sudo apt-get install -qy --no-install-recommends etcd-client
      - uses: actions/download-artifact@v4
        with: {name: arm64-images, path: target/images}

      - name: Check the tag
        run: |
          version=$(./kvorum version) version=${version#kvorum }
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "The tag is $GITHUB_REF_NAME, but pom.xml has the version $version."; exit 1; }
          echo "VERSION=$version" >>"$GITHUB_ENV"

      - name: Build and sign
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
        run: |
          trap 'rm -f "$RUNNER_TEMP/release.key"' EXIT
          (umask 077 && printenv RELEASE_KEY >"$RUNNER_TEMP/release.key")
          env -u RELEASE_KEY ./kvorum release --key "$RUNNER_TEMP/release.key" --arm64-images target/images

      - name: Upgrade from the last release, and go back
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          last=$(gh release list --exclude-drafts --exclude-pre-releases --limit 1 --json tagName --jq '.[].tagName')
          [ -n "$last" ] || { echo "This is the first release."; exit 0; }
          old=$RUNNER_TEMP/old
          gh release download "$last" --dir "$old" --pattern 'SHA256SUMS*' --pattern "kvorum-${last#v}-linux-amd64.tar.gz"
          openssl dgst -sha256 -verify target/release/kvorum.pub -signature "$old/SHA256SUMS.sig" "$old/SHA256SUMS"
          (cd "$old" && sha256sum --check --ignore-missing SHA256SUMS && tar -xzf kvorum-*.tar.gz)
          env -u GH_TOKEN ./kvorum test UpgradeIT -- -Dsuite.old="$old/kvorum-${last#v}/kvorum"

      - name: Scan for vulnerabilities
        env:
          GRYPE: ${{ steps.grype.outputs.cmd }}
        run: |
          for file in target/release/*.cdx.json; do "$GRYPE" --fail-on high --only-fixed "sbom:$file"; done
          for file in target/release/*.oci.tar; do "$GRYPE" --fail-on high --only-fixed "oci-archive:$file"; done

      - name: Push and sign the images and charts
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          ./kvorum images --no-build --push ghcr.io/kvorum | grep @sha256: >target/pushed
          for image in store operator; do
            cosign attest --yes --type cyclonedx --predicate "target/release/$image-$VERSION.cdx.json" "$(grep "/$image:" target/pushed)"
          done
          for chart in kvorum kvorum-cluster; do
            digest=$(helm push "target/release/$chart-$VERSION.tgz" oci://ghcr.io/kvorum/charts 2>&1 | tee /dev/stderr | sed -n 's/^Digest: //p')
            echo "ghcr.io/kvorum/charts/$chart:$VERSION@$digest" >>target/pushed
          done
          xargs -n 1 cosign sign --yes <target/pushed

      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          {
            awk '/^## / { sections++; next } sections == 1' CHANGELOG.md
            printf '\nImages and charts:\n\n'
            sed 's/^/    /' target/pushed
          } >target/notes.md
          prerelease=false
          [[ $VERSION != *-rc.* ]] || prerelease=true
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --prerelease="$prerelease" --title "Kvorum $VERSION" \
            --notes-file target/notes.md target/release/*
