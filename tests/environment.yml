# The programs that the tests run with the conda-forge toolchain. scripts/test installs them into build/conda-tests.
name: gradmill-tests
channels:
  - conda-forge
dependencies:
  - curl=8.23.0
  - git=2.56.0
  - jq=1.8.2
  - postgresql=18.6
  - procps-ng=4.0.6
  - prometheus=2.34.0
