// Objects that have no row in the table `blobs`, such as the weight updates of a round.
#pragma once

#include <atomic>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "blob/blob_store.h"
#include "coordinator/ports/direct_store.h"

namespace gradmill::coordinator::storage {

struct LooseObject {
  std::string key;
  BlobRef ref;
  BlobPin pin;  ///< Of its digest, so that it is not taken for an orphan.
  /// Set while a row may have its key. The row then decides when it is deleted.
  std::atomic<bool> may_have_row = false;
};

using LooseObjectPtr = std::shared_ptr<LooseObject>;

/// Finds loose objects by digest, and deletes each in the background after its last use. What is
/// left after a failure or a shutdown is an orphan for the garbage collection. Thread-safe.
class LooseObjects {
 public:
  /// `objects` must outlive this object, but the loose objects may outlive both.
  explicit LooseObjects(blob::BlobStore& objects) : objects_(objects) {}

  /// Takes charge of a key that is about to be written.
  [[nodiscard]] LooseObjectPtr create(std::string key, const BlobRef& ref, BlobPin pin);
  /// Lets find() return a written object. Returns it, or an earlier one with the same digest.
  [[nodiscard]] LooseObjectPtr publish(const LooseObjectPtr& object);
  /// Undoes publish(), so that another upload can take the place of a corrupt object.
  void withdraw(const LooseObjectPtr& object);
  /// Returns null if there is none.
  [[nodiscard]] LooseObjectPtr find(const std::string& digest);
  /// Keeps an object for at least as long as `bytes` exist.
  void keep_with(LooseObjectPtr object, const SharedBytes& bytes);

 private:
  /// Shared with the deleters of the objects.
  struct State {
    std::mutex mutex;  // Guards the members below.
    std::condition_variable_any has_unused;
    std::map<std::string, std::weak_ptr<LooseObject>> by_digest;
    std::vector<std::string> unused_keys;
  };
  using Loan = std::pair<LooseObjectPtr, std::weak_ptr<const std::string_view>>;

  void delete_unused(const std::stop_token& stop);

  blob::BlobStore& objects_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
  std::vector<Loan> loans_;  // Guarded by the state's mutex, like the next member.
  std::jthread deleter_;     // Starts with the first object.
};

}  // namespace gradmill::coordinator::storage
