#include "coordinator/store/sql/document_table.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/checksum.h"

namespace gradmill::coordinator::storage {

std::uint64_t Document::checksum() const {
  return gradmill::checksum(fmt::format("{} {} {}", gradmill::checksum(content), number, name));
}

void DocumentTable::create(SqlConnection& sql) const {
  sql.query(fmt::format(
      "CREATE TABLE {0} (name {1} NOT NULL, number BIGINT NOT NULL, content {1} NOT NULL,"
      " checksum BIGINT NOT NULL, PRIMARY KEY (name, number))",
      table_,
      sql.bytes_type()));
}

void DocumentTable::put_all(SqlConnection& sql, std::span<const Document> documents) const {
  constexpr std::size_t kRowsPerStatement = 32;
  while (!documents.empty()) {
    const auto batch = documents.first(std::min(documents.size(), kRowsPerStatement));
    documents = documents.subspan(batch.size());
    std::string tuples;
    SqlRow values;
    for (const Document& row : batch) {
      const std::size_t n = values.size();
      tuples +=
          fmt::format("{}(${}, ${}, ${}, ${})", n == 0 ? "" : ", ", n + 1, n + 2, n + 3, n + 4);
      values.insert(values.end(), {row.name, row.number, row.content, row.checksum()});
    }
    sql.query("INSERT INTO " + name() + " (name, number, content, checksum) VALUES " + tuples +
                  " ON CONFLICT (name, number)"
                  " DO UPDATE SET content = excluded.content, checksum = excluded.checksum",
              values);
  }
}

void DocumentTable::remove(SqlConnection& sql,
                           const std::string& key,
                           std::int64_t first,
                           std::int64_t last) const {
  sql.query("DELETE FROM " + name() + " WHERE name = $1 AND number BETWEEN $2 AND $3",
            {key, first, last});
}

std::optional<std::string> DocumentTable::get(SqlConnection& sql,
                                              const std::string& key,
                                              std::int64_t number) const {
  std::vector<Document> found = select(sql, "WHERE name = $1 AND number = $2", {key, number});
  return found.empty() ? std::nullopt : std::optional(std::move(found.front().content));
}

std::vector<Document> DocumentTable::range(SqlConnection& sql,
                                           const std::string& key,
                                           std::int64_t after,
                                           std::int64_t limit) const {
  return select(
      sql, "WHERE name = $1 AND number > $2 ORDER BY number LIMIT $3", {key, after, limit});
}

void DocumentTable::scan(SqlConnection& sql,
                         const std::function<void(const Document&)>& visit) const {
  const std::string one_page = "ORDER BY name, number LIMIT 64";
  std::vector<Document> page = select(sql, one_page, {});
  while (!page.empty()) {
    for (const Document& document : page) {
      visit(document);
    }
    page = select(
        sql, "WHERE (name, number) > ($1, $2) " + one_page, {page.back().name, page.back().number});
  }
}

std::uint64_t DocumentTable::count(SqlConnection& sql) const {
  return sql.query_row("SELECT count(*) FROM " + name())[0].integer<std::uint64_t>();
}

std::vector<Document> DocumentTable::select(SqlConnection& sql,
                                            const std::string& clauses,
                                            const SqlRow& parameters) const {
  std::vector<Document> documents;
  for (const SqlRow& row : sql.query(
           "SELECT name, number, content, checksum FROM " + name() + " " + clauses, parameters)) {
    documents.push_back({row[0].string(), row[1].integer(), row[2].string()});
    if (documents.back().checksum() != row[3].integer<std::uint64_t>()) {
      throw sql.name().corrupt("wrong checksum in the table " + name());
    }
  }
  return documents;
}

}  // namespace gradmill::coordinator::storage
