gradmill_sources(gradmill_coordinator_store
  SOURCES backend.cc backup.cc blob_catalog.cc codec.cc folded_commits.cc job_upgrade.cc record_writer.cc
          sql_account_store.cc sql_credential_store.cc
          sql_file_store.cc sql_job_store.cc state_directory.cc state_loader.cc store_disks.cc
          store.cc sql/connection.cc sql/connection_pool.cc sql/database.cc sql/document_table.cc
          lease.cc sql/postgresql.cc sql/schema.cc sql/sqlite.cc
          blob_garbage.cc blob_parts.cc chunk_repacking.cc direct_blobs.cc job_data.cc loose_objects.cc
  LINK PostgreSQL::PostgreSQL PkgConfig::Sqlite)
