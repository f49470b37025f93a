// Tables of checksummed documents.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "coordinator/store/sql/connection.h"

namespace gradmill::coordinator::storage {

/// One row of a DocumentTable.
struct Document {
  std::string name;
  std::int64_t number = 0;
  std::string content;

  /// Returns a checksum of all three fields.
  [[nodiscard]] std::uint64_t checksum() const;
};

/// A table with the columns (name, number, content, checksum) and the primary key (name, number).
///
/// SQLite has no page checksums, and PostgreSQL's are optional. So every method that returns
/// documents verifies them, and throws Error(kFailed) if one is corrupt.
class DocumentTable {
 public:
  static constexpr std::int64_t kUnbounded = std::numeric_limits<std::int64_t>::max();

  explicit constexpr DocumentTable(const char* table) : table_(table) {}

  [[nodiscard]] std::string name() const { return table_; }
  /// Creates the table.
  void create(SqlConnection& sql) const;

  /// Inserts or replaces a document.
  void put(SqlConnection& sql, const Document& document) const { put_all(sql, {&document, 1}); }
  /// Inserts or replaces documents with distinct keys.
  void put_all(SqlConnection& sql, std::span<const Document> documents) const;
  /// Deletes the documents of `key` whose numbers are in [first, last].
  void remove(SqlConnection& sql,
              const std::string& key,
              std::int64_t first = 0,
              std::int64_t last = kUnbounded) const;

  /// Returns the content of a document, if it exists.
  [[nodiscard]] std::optional<std::string> get(SqlConnection& sql,
                                               const std::string& key,
                                               std::int64_t number = 0) const;
  /// Returns up to `limit` documents of `key` whose numbers exceed `after`, in ascending order.
  [[nodiscard]] std::vector<Document> range(SqlConnection& sql,
                                            const std::string& key,
                                            std::int64_t after = -1,
                                            std::int64_t limit = kUnbounded) const;
  /// Visits all documents, those of each name in ascending order, using bounded memory.
  void scan(SqlConnection& sql, const std::function<void(const Document&)>& visit) const;
  [[nodiscard]] std::uint64_t count(SqlConnection& sql) const;
  /// Returns the documents that SQL `clauses`, such as WHERE and ORDER BY, select.
  [[nodiscard]] std::vector<Document> select(SqlConnection& sql,
                                             const std::string& clauses,
                                             const SqlRow& parameters) const;

 private:
  const char* table_;
};

}  // namespace gradmill::coordinator::storage
