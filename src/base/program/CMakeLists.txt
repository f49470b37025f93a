gradmill_library(
  USES base
  LINK Boost::program_options OpenSSL::Crypto
  COLD arguments.cc cache_options.cc child_process.cc completion.cc configuration.cc log_options.cc password_prompt.cc
       plain_output.cc process.cc suggestion.cc thread_options.cc tls_options.cc)
