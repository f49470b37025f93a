# The libraries of environment.yml. ARCHITECTURE.md gives the reason for each.

# GoogleTest's package sets this preference too. Unless it precedes all packages, a later configuration changes the flags.
set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)

find_package(Boost CONFIG REQUIRED COMPONENTS program_options)
find_package(CURL MODULE REQUIRED)
find_package(Eigen3 CONFIG REQUIRED)
find_package(FastFloat CONFIG REQUIRED)
find_package(fmt CONFIG REQUIRED)
find_package(Iconv REQUIRED)
find_package(OpenSSL REQUIRED COMPONENTS Crypto SSL)
find_package(jwt-cpp CONFIG REQUIRED)
find_package(nlohmann_json CONFIG REQUIRED)
find_package(PostgreSQL REQUIRED)
find_package(Protobuf CONFIG REQUIRED)
find_package(ONNX CONFIG REQUIRED)
find_package(pugixml CONFIG REQUIRED)
find_package(spdlog CONFIG REQUIRED)
find_package(ZLIB REQUIRED)

# These have no CMake package, or one that adds further libraries.
find_package(PkgConfig REQUIRED)
pkg_check_modules(Libzip REQUIRED IMPORTED_TARGET libzip)
pkg_check_modules(Prometheus REQUIRED IMPORTED_TARGET prometheus-cpp-core)
pkg_check_modules(Sodium REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(Sqlite REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(Thrift REQUIRED IMPORTED_TARGET thrift)
pkg_check_modules(Utf8proc REQUIRED IMPORTED_TARGET libutf8proc)
pkg_check_modules(Xgboost REQUIRED IMPORTED_TARGET xgboost)
pkg_check_modules(Xxhash REQUIRED IMPORTED_TARGET libxxhash)
find_program(THRIFT_COMPILER thrift REQUIRED)
