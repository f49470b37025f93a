gradmill_library(gradmill_program
  SOURCES arguments.cc child_process.cc password_prompt.cc
          completion.cc log_options.cc plain_output.cc process.cc tls_options.cc
  LINK gradmill_base Boost::program_options Threads::Threads)
