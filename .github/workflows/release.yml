# Publishes a release when a tag such as v1.2.3 is pushed: the packages and the appliance as a GitHub release, and the container image in
# the registry of this repository, ghcr.io. CONTRIBUTING.md has the steps before that.
name: Release
on:
  push:
    tags: ["v*"]
permissions: {}

jobs:
  checks:
    uses: ./.github/workflows/ci.yml
    with:
      full: true
    permissions:
      contents: read

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7.0.1
        with:
          persist-credentials: false
      - name: Compare the tag with cmd/ticketing/VERSION
        run: test "$GITHUB_REF_NAME" = "v$(cat cmd/ticketing/VERSION)"
      - name: Read the release notes from CHANGELOG.md
        run: |
          mkdir build
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { found = $2 == version; next } found' CHANGELOG.md > build/notes.md
          grep -q . build/notes.md
      - uses: actions/setup-go@v7.0.0
        with:
          go-version: 1.26.x # go.mod names the oldest patch, which lacks security fixes
          check-latest: true
          cache: false # a release uses nothing from earlier runs
      - run: make dist
      - name: Check that the npm package was built # without npm, make dist skips it
        run: test -f "build/dist/ticketing-locks-${GITHUB_REF_NAME#v}.tgz"
      - uses: actions/upload-artifact@v7.0.0
        with:
          name: release
          path: |
            build/dist
            build/notes.md
          if-no-files-found: error

  # Only this job has the key that signs updates.
  appliance:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    environment: release
    container:
      image: debian:12
      options: --privileged # mmdebstrap mounts /proc and /dev
    permissions:
      contents: read
    steps:
      - name: Install the tools
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git make \
            mmdebstrap squashfs-tools dosfstools mtools fdisk e2fsprogs binutils openssl qemu-utils
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache: false
      - name: Store the signing key
        env:
          KEY: ${{ secrets.APPLIANCE_SIGNING_KEY }}
        run: |
          umask 077
          printf '%s\n' "${KEY:?set the secret APPLIANCE_SIGNING_KEY, as CONTRIBUTING.md describes}" > "$RUNNER_TEMP/signing-key.pem"
      - run: make appliance SIGNING_KEY="$RUNNER_TEMP/signing-key.pem"
      - uses: actions/upload-artifact@v7.0.0
        with:
          name: appliance
          path: |
            build/appliance/*.qcow2
            build/appliance/*.ova
            build/appliance/*.vhdx
            build/appliance/*.update
            build/appliance/*-notices.txt
          if-no-files-found: error

  # Only this job can write. It runs no code of the repository.
  publish:
    needs: [checks, build, appliance]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/download-artifact@v8.0.1
        with:
          name: release
      - uses: actions/download-artifact@v8.0.1
        with:
          name: appliance
          path: dist
      - name: Add the appliance to the checksums
        working-directory: dist
        run: sha256sum ticketing-*-appliance.{qcow2,ova,vhdx,update} ticketing-*-appliance-notices.txt >> SHA256SUMS
      - name: Push the container image
        run: |
          version=${GITHUB_REF_NAME#v}
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          skopeo copy --all "oci-archive:dist/ticketing-$version-image.tar" "docker://ghcr.io/${GITHUB_REPOSITORY,,}:$version"
      - name: Create the GitHub release
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --title "Ticketing ${GITHUB_REF_NAME#v}" --notes-file notes.md dist/*
