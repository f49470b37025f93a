gradmill_library(
  USES serving/rest
  COLD local_host.cc model_document.cc model_server.cc model_source.cc server_routes.cc)
