gradmill_library(
  USES net coordinator/ports
  LINK gradmill_wire_types jwt-cpp::jwt-cpp OpenSSL::Crypto PkgConfig::Sodium
  COLD access_list.cc accounts.cc audit_log.cc enrollments.cc login_limit.cc password.cc signing_key.cc)
