gradmill_sources(gradmill_common_program SOURCES certificates.cc enrollment.cc join_token.cc saved_credentials.cc)
