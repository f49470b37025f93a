# Publishes a tag. CONTRIBUTING.md lists the settings that this needs; there are no stored secrets.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      options: --init --privileged  # The wheel is tested in a chroot.
    steps:
      - name: Install Git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git python3-pip
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: scripts/release --tag "$GITHUB_REF_NAME"
      - name: Test the wheel that will be published
        run: GRADMILL_WHEEL=$(echo dist/release/pypi/*.whl) scripts/test --suite deploy -L wheel
      - uses: actions/upload-artifact@v5
        with:
          name: release
          path: dist/release/
          if-no-files-found: error
      - uses: actions/upload-pages-artifact@v4
        with:
          path: dist/release/site/

  images:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v6
        with:
          name: release
          path: release/
      - run: |
          cp -r release/debian dist
          for target in programs pretrained; do
            docker build --tag "gradmill:$target" --target "$target" .
            docker run --rm "gradmill:$target" sh -c 'gradmill samples && gradmill train data/penguins/penguins.csv'
          done
          docker save --output images.tar gradmill:programs gradmill:pretrained
      - uses: actions/upload-artifact@v5
        with:
          name: images
          path: images.tar

  # PyPI never accepts a version twice, so it comes after every check, and the other publications follow it.
  pypi:
    needs: [test, images]
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: release
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: pypi/

  github:
    needs: pypi
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v6
        with:
          pattern: "{release,images}"
          merge-multiple: true
      - name: Push the images
        run: |
          image=ghcr.io/${GH_REPO,,} version=${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker load --input images.tar
          docker tag gradmill:programs "$image:$version"
          docker tag gradmill:pretrained "$image:$version-pretrained"
          docker push --all-tags "$image"
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file notes.md pypi/* debian/*

  documentation:
    needs: pypi
    runs-on: ubuntu-24.04
    environment: github-pages
    permissions:
      id-token: write
      pages: write
    steps:
      - uses: actions/deploy-pages@v4
