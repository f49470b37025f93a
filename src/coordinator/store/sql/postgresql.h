// SqlConnection on PostgreSQL.
#pragma once

#include <chrono>
#include <string>

#include "coordinator/store/sql/connection.h"

namespace gradmill::coordinator::storage {

/// Returns the name of the database at `url`. Throws Error(kInvalidInput) if the URL is malformed.
[[nodiscard]] DatabaseName postgresql_name(const std::string& url);

/// Returns a connector whose connections give up when the server is silent for `timeout`.
[[nodiscard]] SqlConnector postgresql_connector(const std::string& url,
                                                std::chrono::seconds timeout);

/// Terminates the PostgreSQL session that is in a write transaction, if it has the same role.
void terminate_writer(SqlConnection& connection);

}  // namespace gradmill::coordinator::storage
