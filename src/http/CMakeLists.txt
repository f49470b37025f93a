gradmill_library(gradmill_http
  SOURCES connection.cc message.cc
  LINK gradmill_rpc)
