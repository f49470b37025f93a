// TableStore on SQL. A table is a sequence of blobs, and passes through a temporary file, so memory
// use does not depend on its size.
#include <algorithm>
#include <filesystem>

#include "base/plain_text.h"
#include "base/spill_file.h"
#include "base/utc_time.h"
#include "coordinator/store/blob_refs.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/sql_stores.h"
#include "coordinator/store/state_directory.h"

namespace gradmill::coordinator::storage {
namespace {

class SqlTableStore final : public TableStore {
 public:
  explicit SqlTableStore(const Backend& backend)
      : database_(*backend.database),
        catalog_(*backend.blobs),
        directory_(backend.blob_directory) {}

  StoredTable add(const std::string& name,
                  const std::function<void(const Write&)>& fill,
                  const std::function<void(OpenTable)>& check) override {
    if (schema::kUploads.count(*database_.reader()) >= kTablesMax) {
      throw invalid_input("the coordinator has reached its limit of " + std::to_string(kTablesMax) +
                          " tables; delete some");
    }
    StoredTable table{.id = "", .name = name};
    SpillFile file;
    Sha256 id;
    id.add(name).add("\n");
    fill([&](std::string_view piece) {
      table.bytes += piece.size();
      check_disk_space(table.bytes);
      append(file, piece);
      id.add(piece);
    });
    table.id = id.finish().hex();
    table.uploaded_ms = wall_now_ms();
    check({table, duplicate(file)});
    save(table, file);
    return table;
  }

  [[nodiscard]] std::vector<StoredTable> list() const override {
    std::vector<StoredTable> tables;
    schema::kUploads.scan(*database_.reader(), [&](const Document& row) {
      tables.push_back(deserialize<StoredTable>(row.content));
    });
    return tables;
  }

  [[nodiscard]] OpenTable open(const std::string& id) const override {
    const auto chunks = schema::kBlobRefs.range(*database_.reader(), owner::kUpload + id);
    SpillFile file;
    std::uint64_t bytes = 0;
    for (const Document& reference : chunks) {
      const std::optional<Blob> chunk = catalog_.read(reference.content);
      if (!chunk) {
        break;
      }
      append(file, *chunk->bytes);
      bytes += chunk->ref.bytes;
    }
    // This lookup comes last, so that a concurrent removal is not mistaken for corruption.
    const StoredTable table = find(*database_.reader(), id);
    if (bytes != table.bytes) {
      throw Error(
          ErrorCode::kFailed,
          quoted_value(table.name, 255) + " is missing or corrupt in the store; upload it again");
    }
    return {table, duplicate(file)};
  }

  void remove(const std::string& id) override {
    catalog_.commit({}, [&](SqlConnection& sql) {
      schema::kUploads.remove(sql, find(sql, id).id);
      return take_references(sql, owner::kUpload + id);
    });
  }

 private:
  static constexpr std::uint64_t kTablesMax = 10'000;
  static constexpr std::uint64_t kChunkBytes = 8U << 20U;
  static constexpr std::uint64_t kBytesLeftForJobs = 128U << 20U;

  void save(const StoredTable& table, const SpillFile& file) {
    std::vector<BlobRef> chunks;
    std::vector<BlobPin> pins;
    for (std::uint64_t offset = 0; offset < table.bytes; offset += kChunkBytes) {
      check_disk_space(table.bytes - offset);
      std::string bytes(std::min(kChunkBytes, table.bytes - offset), '\0');
      file.read(offset, bytes);
      const Blob chunk = make_blob(std::move(bytes));
      pins.push_back(catalog_.put({&chunk, 1}));
      chunks.push_back(chunk.ref);
    }
    const PooledConnection sql = database_.begin_write();
    schema::kUploads.put(*sql, {table.id, 0, serialize(table)});
    add_references(*sql, owner::kUpload + table.id, chunks);
    sql->commit();
  }

  void check_disk_space(std::uint64_t bytes) const {
    std::error_code unknown;
    const std::uintmax_t available = std::filesystem::space(directory_, unknown).available;
    if (!unknown && available < bytes + kBytesLeftForJobs) {
      throw invalid_input(
          "the coordinator has too little disk space for the table; delete tables, jobs or models");
    }
  }

  static StoredTable find(SqlConnection& sql, const std::string& id) {
    const std::optional<std::string> text = schema::kUploads.get(sql, id);
    if (!text) {
      throw Error(ErrorCode::kNotFound, "no such uploaded table " + quoted_value(id, 64));
    }
    return deserialize<StoredTable>(*text);
  }

  static void append(SpillFile& file, std::string_view bytes) {
    if (!file.append(bytes)) {
      throw Error(ErrorCode::kFailed,
                  "the coordinator cannot write the table to a temporary file; free some disk "
                  "space, or set TMPDIR to another directory");
    }
  }

  static Descriptor duplicate(const SpillFile& file) {
    Descriptor copy(::fcntl(file.descriptor().get(), F_DUPFD_CLOEXEC, 0));
    if (copy.get() < 0) {
      throw Error(ErrorCode::kFailed, "cannot open a temporary file: " + errno_message());
    }
    return copy;
  }

  Database& database_;
  BlobCatalog& catalog_;
  const std::filesystem::path directory_;  // Empty with S3, whose free space is unknown.
};

}  // namespace

std::unique_ptr<TableStore> make_table_store(const Backend& backend) {
  return std::make_unique<SqlTableStore>(backend);
}

}  // namespace gradmill::coordinator::storage
