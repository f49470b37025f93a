#include "coordinator/store/sql/database.h"

#include "coordinator/store/sql/schema.h"

namespace gradmill::coordinator::storage {

PooledConnection Database::begin_write() {
  PooledConnection connection = writer_.acquire();
  before_write_();
  connection->begin_write();
  const SqlRow row = connection->query_row("SELECT epoch, schema_version FROM gradmill");
  if (epoch_ == 0 || row[0].integer<std::uint64_t>() != epoch_) {
    throw Error(ErrorCode::kUnavailable, "this coordinator is no longer the leader");
  }
  // A newer standby may have migrated the schema.
  check_schema_version(connection->name(), row[1].integer());
  return connection;
}

}  // namespace gradmill::coordinator::storage
