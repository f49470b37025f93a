# The programs that the tests and the linters run. scripts/support/install-test-tools installs them.
name: gradmill-tests
channels:
  - conda-forge
dependencies:
  # Other releases format and lint differently. Clang also compiles the preset asan.
  - clang-22
  - clang-tools=22
  - llvm-openmp
  - shellcheck=0.11
  - curl>=8.23
  - git>=2.56
  - groff>=1.23
  - jq>=1.8
  - minio-server>=2025
  - nodejs=26
  - postgresql=18
  - procps-ng>=4
  - prometheus>=2.34
