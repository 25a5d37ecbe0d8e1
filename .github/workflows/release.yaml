# A tag such as v0.1.0 publishes that version. CONTRIBUTING.md lists the settings that the repository needs.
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
  check:
    uses: ./.github/workflows/check.yaml

  # A build runs the code of our dependencies, so it has no right to sign or to write.
  build:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - name: Check the registry and the tag
        run: |
          : "${REGISTRY:?Set the repository variable REGISTRY, such as registry.example.com/team.}"
          version=$(jq -r .version package.json)
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "The tag is $GITHUB_REF_NAME, but package.json has the version $version."; exit 1; }
      - name: Build
        run: |
          .github/make release PUBLISH=1 REGISTRY="$REGISTRY" DOWNLOADS="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
          sudo chown -R "$USER" dist
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with: { name: release, path: dist/release, if-no-files-found: error }

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: release
    permissions:
      contents: write # the release and its files
      packages: write # GitHub's own registry
      id-token: write # keyless signatures
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with: { name: release, path: dist/release }
      - name: Check the files
        working-directory: dist/release
        run: |
          sha256sum --check --strict SHA256SUMS
          echo "VERSION=${GITHUB_REF_NAME#v}" >>"$GITHUB_ENV"
      - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
      - name: Log in
        env:
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        run: |
          docker login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
      - name: Push, sign and attest the images and the chart
        working-directory: dist/release
        run: |
          sign() { # sign REFERENCE FILE
            cosign sign --yes "$1"
            cosign attest --yes --type cyclonedx --predicate "$2.sbom.json" "$1"
            jq .predicate "$2.provenance.json" >"$RUNNER_TEMP/provenance.json"
            cosign attest --yes --type slsaprovenance1 --predicate "$RUNNER_TEMP/provenance.json" "$1"
          }
          for name in fleet-reload-operator fleet-reload-sidecar; do
            skopeo copy --all --preserve-digests --digestfile "$RUNNER_TEMP/digest" "oci-archive:$name-$VERSION.oci.tar" "docker://$REGISTRY/$name:$VERSION"
            sign "$REGISTRY/$name@$(cat "$RUNNER_TEMP/digest")" "$name-$VERSION.oci.tar"
          done
          helm push "fleet-reload-$VERSION.tgz" "oci://$REGISTRY/charts" 2>&1 | tee "$RUNNER_TEMP/pushed"
          sign "$REGISTRY/charts/fleet-reload@$(sed -n 's/^Digest: //p' "$RUNNER_TEMP/pushed")" "fleet-reload-$VERSION.tgz"
      - name: Publish the plugin, install.yaml and the signed checksums
        working-directory: dist/release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          cosign sign-blob --yes --bundle SHA256SUMS.bundle SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --notes-file NOTES.md ./*

  build-site:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - id: pages
        uses: actions/configure-pages@983d7736d9b0ae728b81ab479565c72886d7745b # v5.0.0
      - env:
          BASE_PATH: ${{ steps.pages.outputs.base_path }}
        run: .github/make docs SITE_BASE="$BASE_PATH/" SOURCE_URL="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME"
      - uses: actions/upload-pages-artifact@7b1f4a764d45c48632c6b24a0339c27f5614fb0b # v4.0.0
        with: { path: dist/site }

  publish-site:
    needs: build-site
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@d6db90164ac5ed86f2b6aed7e0febac5b3c0c03e # v4.0.5
