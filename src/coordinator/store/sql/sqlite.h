// SqlConnection on SQLite.
#pragma once

#include <string>

#include "coordinator/store/sql/connection.h"

namespace gradmill::coordinator::storage {

/// Returns a connector for the database file at `path`, which must exist but may be empty.
[[nodiscard]] SqlConnector sqlite_connector(const std::string& path, const DatabaseName& name);

}  // namespace gradmill::coordinator::storage
