gradmill_sources(gradmill_common_program
  SOURCES arguments.cc cache_options.cc child_process.cc configuration.cc password_prompt.cc
          completion.cc log_options.cc plain_output.cc process.cc suggestion.cc thread_options.cc
          tls_options.cc
  LINK Boost::program_options OpenSSL::Crypto)
