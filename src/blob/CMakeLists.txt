gradmill_library(
  USES base
  LINK CURL::libcurl OpenSSL::Crypto pugixml::pugixml
  COLD aws_settings.cc blob_store.cc command_output.cc directory_store.cc http_client.cc s3_buckets.cc s3_client.cc
       s3_config.cc s3_reply.cc s3_signature.cc s3_store.cc seaweedfs.cc url_transfers.cc validation.cc)
