# Builds, checks, signs and pushes the release of a tag, and leaves a draft on GitHub. See docs/develop/releasing.md.
#
# The jobs that build or push run downloaded code, so they can sign nothing: they get neither the key nor an identity token.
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
  # The tests take hours, so a wrong tag or name fails first.
  names:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - name: Check the tag and the versions
        run: |
          version=$(./kvorum version) version=${version#kvorum }
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "The tag is $GITHUB_REF_NAME, but pom.xml has the version $version."; exit 1; }
          ./kvorum release --check
      - name: Check that the manifests name the images that this workflow pushes
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/operator
          grep -qF "image: \"$image:" manifests/operator.yaml || { echo "The manifests do not name $image. See docs/develop/releasing.md."; exit 1; }

  gate:
    needs: names
    uses: ./.github/workflows/gate.yaml

  nightly:
    needs: names
    uses: ./.github/workflows/nightly.yaml

  kind:
    needs: names
    uses: ./.github/workflows/kind.yaml

  # Only a JVM of the same platform can make an image's AOT caches.
  arm64:
    needs: names
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25"}
      - run: ./kvorum images --platform arm64
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: arm64-images, path: target/images/*-arm64.tar, if-no-files-found: error}

  build:
    needs: [gate, nightly, kind, arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25"}
      - uses: azure/setup-helm@9bc31f4ebc9c6b171d7bfbaa5d006ae7abdb4310 # v5.0.1
      - uses: azure/setup-kubectl@829323503d1be3d00ca8346e5391ca0b07a9ab0d # v5.1.0
      - uses: anchore/scan-action/download-grype@e1165082ffb1fe366ebaf02d8526e7c4989ea9d2 # v7.4.0
        id: grype
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: e2e/go/etcd/go.mod, cache: false}
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: {node-version: "26"}
      - uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
        with: {python-version-file: .python-version}
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: {name: arm64-images, path: target/images}

      - run: ./kvorum release --arm64-images target/images

      - name: Scan for vulnerabilities
        env:
          GRYPE: ${{ steps.grype.outputs.cmd }}
        run: |
          for file in target/release/*.cdx.json; do "$GRYPE" --fail-on high --only-fixed "sbom:$file"; done
          for file in target/release/*.oci.tar; do "$GRYPE" --fail-on high --only-fixed "oci-archive:$file"; done

      - run: awk '/^## / { sections++; next } sections == 1' CHANGELOG.md >target/notes.md
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: |
            target/release
            target/notes.md
          if-no-files-found: error

  # The only job with the key. It has no checkout and no actions, and runs only programs of the runner's image.
  sign:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      actions: read
      contents: write
    env:
      GH_REPO: ${{ github.repository }}
      GH_TOKEN: ${{ github.token }}
    steps:
      - run: gh run download "$GITHUB_RUN_ID" --name release

      - name: Sign the checksums
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
          PUBLIC_KEY: ${{ vars.RELEASE_PUBLIC_KEY }}
        run: |
          cd release
          sha256sum --check --strict SHA256SUMS
          printenv PUBLIC_KEY >kvorum.pub
          openssl dgst -sha256 -sign <(printenv RELEASE_KEY) -out SHA256SUMS.sig SHA256SUMS
          openssl dgst -sha256 -verify kvorum.pub -signature SHA256SUMS.sig SHA256SUMS

      - name: Draft the release
        run: |
          prerelease=false
          [[ $GITHUB_REF_NAME != *-rc.* ]] || prerelease=true
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --prerelease="$prerelease" --title "Kvorum ${GITHUB_REF_NAME#v}" \
            --notes-file notes.md release/*

  push:
    needs: sign
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    outputs:
      pushed: ${{ steps.push.outputs.pushed }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25"}
      - uses: azure/setup-helm@9bc31f4ebc9c6b171d7bfbaa5d006ae7abdb4310 # v5.0.1
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: {name: release, path: target}
      - run: ./kvorum build

      - name: Push the images and charts
        id: push
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          ./kvorum release --no-build --push "ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" | tee target/pushed
          echo "pushed=$(paste -sd ' ' target/pushed)" >>"$GITHUB_OUTPUT"

  # The only job with the workflow's identity. It installs cosign and nothing else.
  sign-in-registry:
    needs: push
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      actions: read
      contents: write
      packages: write
      id-token: write
    steps:
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2

      - name: Describe this run as SLSA provenance
        run: |
          jq --null-input '"\(env.GITHUB_SERVER_URL)/\(env.GITHUB_REPOSITORY)" as $repository | {
            buildDefinition: {
              buildType: "https://actions.github.io/buildtypes/workflow/v1",
              externalParameters: {workflow: {repository: $repository, ref: env.GITHUB_REF, path: ".github/workflows/release.yaml"}},
              internalParameters: {github: {event_name: env.GITHUB_EVENT_NAME, runner_environment: env.RUNNER_ENVIRONMENT,
                repository_id: env.GITHUB_REPOSITORY_ID, repository_owner_id: env.GITHUB_REPOSITORY_OWNER_ID}},
              resolvedDependencies: [{uri: "git+\($repository)@\(env.GITHUB_REF)", digest: {gitCommit: env.GITHUB_SHA}}]
            },
            runDetails: {
              builder: {id: "\(env.GITHUB_SERVER_URL)/\(env.GITHUB_WORKFLOW_REF)"},
              metadata: {invocationId: "\($repository)/actions/runs/\(env.GITHUB_RUN_ID)/attempts/\(env.GITHUB_RUN_ATTEMPT)"}
            }
          }' >provenance.json

      - name: Sign and attest the images, charts and checksums, and complete the draft
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          PUSHED: ${{ needs.push.outputs.pushed }}
        run: |
          gh run download "$GITHUB_RUN_ID" --name release
          tr ' ' '\n' <<<"$PUSHED" >pushed
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for image in store operator; do
            cosign attest --yes --type cyclonedx --predicate "release/$image-${GITHUB_REF_NAME#v}.cdx.json" -- "$(grep "/$image:" pushed)"
          done
          xargs -n 1 cosign sign --yes -- <pushed
          xargs -n 1 cosign attest --yes --type slsaprovenance1 --predicate provenance.json -- <pushed
          cosign attest-blob --yes --type slsaprovenance1 --predicate provenance.json --bundle SHA256SUMS.sigstore.json release/SHA256SUMS
          gh release upload "$GITHUB_REF_NAME" SHA256SUMS.sigstore.json --clobber
          { printf '\nImages and charts:\n\n'; sed 's/^/    /' pushed; } >>notes.md
          gh release edit "$GITHUB_REF_NAME" --notes-file notes.md
