# The toolchain, which scripts/support/install-toolchain installs. Every build and every package uses it.
name: gradmill
channels:
  - conda-forge
dependencies:
  # These decide the results: trees, the Eigen kernel, and the Unicode tables for names and terms.
  - eigen=5.0.1
  - libutf8proc=2.11.3
  - libxgboost=3.4.2=cpu*
  # Warnings are errors, and each release of GCC finds new ones.
  - gxx=16.2
  # With this sysroot, the programs run on glibc 2.28 and later.
  - sysroot_linux-64=2.28
  # The oldest version that the Python package supports; see .python-version.
  - python=3.14
  # Tools.
  - binutils>=2.46
  - ccache>=4.14,<5
  - cmake>=4.4,<5
  - mold>=2.40,<3
  - ninja>=1.13,<2
  - pkg-config>=0.29
  - thrift-compiler=0.22  # thrift/CMakeLists.txt edits its output.
  # Libraries. ARCHITECTURE.md gives the reason for each.
  - benchmark>=1.9,<2
  - fast_float>=8.1,<9
  - fmt>=12.1,<13
  - gtest>=1.18,<2
  - jwt-cpp>=0.7.2,<0.8
  - libboost-devel>=1.91,<2
  - libcurl>=8.23,<9
  - libonnx>=1.22,<2
  - libpq>=18.6,<19
  - libsodium>=1.0.22,<2
  - libsqlite>=3.54,<4
  - libthrift=0.22
  - libzip>=1.12,<2
  - nlohmann_json>=3.12,<4
  - openssl>=3.6,<4
  - prometheus-cpp>=1.3,<2
  - pugixml>=1.15,<2
  - spdlog>=1.17,<2
  - xxhash>=0.8.3,<0.9
  - zlib>=1.3,<2
