# Publishes the image, the chart and both packages for a version tag. CONTRIBUTING.md lists the one-time setup.
name: Publish

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

env:
  REGISTRY: ${{ vars.IMAGE_REGISTRY }}

defaults:
  run:
    # Naming the shell enables pipefail.
    shell: bash

jobs:
  # This job runs the code of dependencies, so it has no permission to publish.
  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    outputs:
      version: ${{ steps.names.outputs.version }}
      image: ${{ steps.names.outputs.image }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - id: names
        name: Check the tag, and name the image
        run: |
          : "${REGISTRY:?Nothing was published. Set the repository variable IMAGE_REGISTRY.}"
          version=$(node -p "require('./package.json').version")
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has $version. Nothing was published. Correct one of them."
            exit 1
          fi
          printf 'version=%s\nimage=%s\n' "$version" "$REGISTRY/${GITHUB_REPOSITORY,,}" >> "$GITHUB_OUTPUT"
      - run: node scripts/bootstrap.mjs
      - run: node scripts/pack.mjs --out=dist/publish --repository="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - name: Test the tarballs that will be published
        run: CONCLAVE_PACKAGES="$PWD/dist/publish" npm run test:built -- test/e2e/packages/packed-files
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          if-no-files-found: error
          path: |
            dist/publish/*.tgz
            dist/publish/*/sbom.cdx.json

  test:
    needs: pack
    uses: ./.github/workflows/ci.yml

  # Each architecture has a runner of its own, so that the check runs the image's native libraries without emulation.
  image:
    needs: pack
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
      TAG: ${{ needs.pack.outputs.image }}:${{ needs.pack.outputs.version }}-${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: packages
          path: dist/publish
      - name: Build the image
        run: docker build -f docker/Dockerfile -t "$TAG" --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
      - name: Check that the image serves, and matches the SBOM
        run: |
          docker run --detach --name member "$TAG"
          timeout 60 sh -c 'until docker exec member conclave endpoint health; do sleep 1; done'
          docker exec member cat lib/node_modules/@conclave/server/sbom.cdx.json | diff - dist/publish/server/sbom.cdx.json
          docker stop member
      - run: docker save --output "image-$ARCHITECTURE.tar" "$TAG"
      - uses: actions/upload-artifact@v4
        with:
          name: image-${{ matrix.architecture }}
          if-no-files-found: error
          path: image-*.tar

  image-and-chart:
    needs: [pack, test, image]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    env:
      VERSION: ${{ needs.pack.outputs.version }}
      IMAGE: ${{ needs.pack.outputs.image }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          pattern: '{packages,image-*}'
          merge-multiple: true
          path: dist/publish
      - name: Package the chart with this image as its default
        run: |
          sed -i "s|^  repository: ''$|  repository: $IMAGE|" docker/helm/conclave/values.yaml
          helm package docker/helm/conclave --destination dist/publish
          helm show values "dist/publish/conclave-$VERSION.tgz" | grep -F "repository: $IMAGE"
      - id: push
        name: Push the image and the chart
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          helm registry login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          for architecture in amd64 arm64; do
            docker load --input "dist/publish/image-$architecture.tar"
            docker push "$IMAGE:$VERSION-$architecture"
          done
          docker buildx imagetools create --tag "$IMAGE:$VERSION" "$IMAGE:$VERSION-amd64" "$IMAGE:$VERSION-arm64"
          docker buildx imagetools inspect "$IMAGE:$VERSION" | tee image.log
          helm push "dist/publish/conclave-$VERSION.tgz" "oci://$IMAGE/charts" 2>&1 | tee chart.log
          for name in image chart; do
            digest=$(grep -ioP --max-count=1 'digest: +\Ksha256:\w+' "$name.log")
            echo "$name=$digest" >> "$GITHUB_OUTPUT"
          done
      - uses: actions/attest-build-provenance@v3
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ steps.push.outputs.image }}
          push-to-registry: true
      - uses: actions/attest-sbom@v3
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ steps.push.outputs.image }}
          sbom-path: dist/publish/server/sbom.cdx.json
          push-to-registry: true
      - uses: actions/attest-build-provenance@v3
        with:
          subject-name: ${{ env.IMAGE }}/charts/conclave
          subject-digest: ${{ steps.push.outputs.chart }}
          push-to-registry: true

  # npm accepts a version only once. So it comes last, and each package has a job that you can retry alone.
  npm:
    needs: [pack, image-and-chart]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      id-token: write
    strategy:
      fail-fast: false
      matrix:
        package: [client, server]
    steps:
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/download-artifact@v5
        with:
          name: packages
      # npm exchanges this job's identity token for a short-lived one, because each package trusts this workflow.
      - run: npm publish --provenance --access=public "$TARBALL"
        env:
          TARBALL: ./conclave-${{ matrix.package }}-${{ needs.pack.outputs.version }}.tgz
