# The conda-forge toolchain, which the scripts install into build/conda where they cannot use Debian's packages. The wheel
# is always built with it. scripts/support/build-packages.txt is its counterpart for Debian.
name: gradmill
channels:
  - conda-forge
dependencies:
  # Tools. With this sysroot, the programs run on glibc 2.28 and later.
  - binutils=2.46.1
  - cmake=4.4.4
  - gxx=16.2.0
  - mold=2.40.4
  - ninja=1.13.2
  - pip=26.2.1
  - pkg-config=0.29.2
  - python=3.14.8
  - sysroot_linux-64=2.28
  - thrift-compiler=0.22.0
  # Libraries. ARCHITECTURE.md gives the reason for each.
  - benchmark=1.9.5
  - eigen=5.0.1
  - fast_float=8.1.0
  - fmt=12.1.0
  - gtest=1.18.0
  - libboost-devel=1.91.0
  - libcurl=8.23.0
  - libonnx=1.22.0
  - libpq=18.6
  - libsodium=1.0.22
  - libsqlite=3.54.1
  - libthrift=0.22.0
  - libutf8proc=2.11.3
  - libxgboost=3.4.2=cpu*
  - libzip=1.12.1
  - nlohmann_json=3.12.0
  - openssl=3.6.5
  - prometheus-cpp=1.3.0
  - pugixml=1.15
  - spdlog=1.17.0
  - xxhash=0.8.3
  - zlib=1.3.2
