gradmill_sources(gradmill_model_server_all
  SOURCES local_host.cc model_document.cc model_server.cc model_source.cc server_routes.cc)
