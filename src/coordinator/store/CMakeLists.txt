gradmill_library(
  USES blob coordinator/ports
  LINK PkgConfig::Sqlite PostgreSQL::PostgreSQL spdlog::spdlog
  COLD backend.cc backup.cc blob_catalog.cc blob_garbage.cc blob_parts.cc chunk_repacking.cc codec.cc direct_blobs.cc
       folded_commits.cc job_data.cc job_upgrade.cc lease.cc loose_objects.cc record_writer.cc sql_account_store.cc
       sql_credential_store.cc sql_file_store.cc sql_job_store.cc state_directory.cc state_loader.cc store.cc
       store_disks.cc sql/connection.cc sql/connection_pool.cc sql/database.cc sql/document_table.cc sql/postgresql.cc
       sql/schema.cc sql/sqlite.cc)
