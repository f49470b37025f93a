// A fresh store for each test, on every available back end.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "blob/blob_store.h"
#include "coordinator/store/records.h"
#include "coordinator/store/sql/connection.h"
#include "coordinator/store/store.h"

namespace gradmill::coordinator::storage {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

struct StoreKind {
  bool postgresql = false;
  bool s3 = false;

  friend std::ostream& operator<<(std::ostream& out, const StoreKind& kind) {
    return out << (kind.postgresql ? "postgresql" : "sqlite") << (kind.s3 ? "_s3" : "_directory");
  }
};

/// Returns the kinds that GRADMILL_TEST_DATABASE and GRADMILL_TEST_S3 make possible.
[[nodiscard]] std::vector<StoreKind> available_kinds(bool only_postgresql = false);

/// An unused location, with direct access to what a store writes there. Cleans up after itself.
class Sandbox {
 public:
  explicit Sandbox(StoreKind kind = {});
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;
  ~Sandbox();

  [[nodiscard]] std::string path(const std::string& name) const { return directory_ + "/" + name; }
  [[nodiscard]] std::unique_ptr<SqlConnection> connect() const;
  [[nodiscard]] std::unique_ptr<blob::BlobStore> objects() const;
  /// Returns the keys in the store's namespace.
  [[nodiscard]] std::vector<std::string> object_keys() const;
  /// Changes the stored bytes of a blob.
  void corrupt(const Blob& target) const;
  /// Returns the path and digest of every local file.
  [[nodiscard]] std::map<std::string, std::string> files() const;

  StoreLocation location;

 private:
  std::string name_;
  std::string directory_;
};

/// An open and loaded store that holds the lease, as if the previous leader's had expired.
struct Leader {
  explicit Leader(const Sandbox& sandbox, std::uint32_t keep_jobs = 0);

  /// Stores the inputs of the new jobs, as a submission does, and commits the records.
  void commit(const std::vector<Record>& records) const;
  [[nodiscard]] bool has(const Blob& expected) const;
  [[nodiscard]] FileRef upload(const std::string& name, const std::string& content) const;
  [[nodiscard]] std::string download(const FileRef& file) const;
  /// Returns the loaded state and the histories as text, and checks that their blobs are readable.
  [[nodiscard]] std::string describe() const;

  std::unique_ptr<Store> store;
  std::unique_ptr<JobStore> jobs;
  std::unique_ptr<FileStore> files;
  StoredState state;
};

class StoreContract : public testing::TestWithParam<StoreKind> {
 protected:
  const StoredState& restart(std::uint32_t keep_jobs = 0) {
    leader_.reset();
    leader_ = std::make_unique<Leader>(sandbox_, keep_jobs);
    return leader_->state;
  }
  void commit(const std::vector<Record>& records) const { leader_->commit(records); }
  [[nodiscard]] JobStore& jobs() const { return *leader_->jobs; }

  Sandbox sandbox_{GetParam()};
  std::unique_ptr<Leader> leader_ = std::make_unique<Leader>(sandbox_);
};

/// Expects `action` to throw an Error with `code`, and returns its message.
std::string failure(ErrorCode code, const std::function<void()>& action);
/// Expects open_store() to refuse the location, and returns its message.
std::string refusal(const StoreLocation& location);

void write_file(const std::string& path, const std::string& content);
[[nodiscard]] std::string file_content(const std::string& path);

}  // namespace gradmill::coordinator::storage
