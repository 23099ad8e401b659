# Publishes the archives, packages and images of a tag. The release stays a draft until all of them are uploaded.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: ci
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # GoReleaser reads the tags
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - name: Check that the tag is the version in the source
        run: diff <(echo "$GITHUB_REF_NAME") <(echo "v$(make version)")
      - uses: ./.github/actions/runtimes
      - name: Install the tools that pack the client libraries
        run: .ci/install long
      - name: Upload the archives and packages
        run: make release ARGS=--snapshot=false
        env:
          GITHUB_TOKEN: ${{ github.token }}
      - name: Push the images
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:$(make version)
          kubeadm=ghcr.io/${GITHUB_REPOSITORY,,}/etcd:$(make version)
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"
          for arch in amd64 arm64; do
            make image-kubeadm ARCH="$arch" IMAGE="$image-$arch" KUBEADM_IMAGE="$kubeadm-$arch"
            docker push "$image-$arch"
            docker push "$kubeadm-$arch"
          done
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          docker buildx imagetools create --tag "$kubeadm" "$kubeadm-amd64" "$kubeadm-arm64"
        env:
          GITHUB_TOKEN: ${{ github.token }}
      - name: Publish the release
        run: gh release edit "$GITHUB_REF_NAME" --draft=false
        env:
          GITHUB_TOKEN: ${{ github.token }}
