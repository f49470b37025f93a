gradmill_sources(gradmill_common SOURCES certificates.cc enrollment.cc join_token.cc saved_credentials.cc)
