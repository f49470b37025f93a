// Direct access to a coordinator's SQLite database, to inspect or damage it.
#pragma once

#include <sqlite3.h>

#include <string>

#include <gtest/gtest.h>

namespace gradmill::system_test {

/// Runs a statement and returns the number of rows in its result.
inline int run_sql(const std::string& state_directory, const std::string& statement) {
  const std::string path = state_directory + "/gradmill.db";
  const auto count_row = [](void* rows, int /*columns*/, char** /*values*/, char** /*names*/) {
    ++*static_cast<int*>(rows);
    return 0;
  };
  int rows = 0;
  sqlite3* database = nullptr;
  EXPECT_EQ(sqlite3_open_v2(path.c_str(), &database, SQLITE_OPEN_READWRITE, nullptr), SQLITE_OK);
  sqlite3_busy_timeout(database, 10'000);
  EXPECT_EQ(sqlite3_exec(database, statement.c_str(), count_row, &rows, nullptr), SQLITE_OK)
      << sqlite3_errmsg(database);
  sqlite3_close(database);
  return rows;
}

}  // namespace gradmill::system_test
