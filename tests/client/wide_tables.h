#pragma once

#include <cstdlib>

namespace gradmill::client {

/// Makes tables show all their columns while it exists. No other thread may be running.
struct WideTables {
  WideTables() { ::setenv("COLUMNS", "250", 1); }  // NOLINT(concurrency-mt-unsafe)
  ~WideTables() { ::unsetenv("COLUMNS"); }         // NOLINT(concurrency-mt-unsafe)
  WideTables(const WideTables&) = delete;
  WideTables& operator=(const WideTables&) = delete;
};

}  // namespace gradmill::client
