find_package(CURL 7.88 REQUIRED GLOBAL)
find_package(pugixml REQUIRED GLOBAL)

gradmill_sources(gradmill_blob_stores
  SOURCES blob_store.cc directory_store.cc s3_client.cc s3_config.cc s3_store.cc s3_transport.cc
          seaweedfs.cc validation.cc
  LINK CURL::libcurl OpenSSL::Crypto pugixml::pugixml)
