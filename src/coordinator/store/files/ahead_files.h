// Large sections of files that are written before the commit that needs them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/store/files/file_batch.h"
#include "coordinator/store/files/sealed_file.h"

namespace gradmill::coordinator {

/// All sections of a sealed file to come but the first, which is a text.
struct LargeSections {
  FileKind kind = FileKind::kWeights;
  std::vector<std::string_view> sections;
  std::vector<std::shared_ptr<const void>> owners;  ///< Of what these are views of.

  [[nodiscard]] std::uint64_t bytes() const;
};

/// A file to come.
struct LargeFile {
  LargeSections large;
  std::size_t text_bytes = 0;  ///< More than its text will have.
};

/// Writes them to temporary files with a gap at the front. A commit then fills the gap and gives
/// the file its name, which takes no time. Sections are known by where they lie in memory; what
/// nobody holds any more is removed. write() for any thread, the others for one at a time.
class AheadFiles {
 public:
  /// Models are written in the folder `models` and all else in `jobs`: each may be a disk of its
  /// own, and a file cannot be renamed from one to another.
  AheadFiles(std::string jobs, std::string models, FileSystem& files)
      : jobs_(std::move(jobs)), models_(std::move(models)), files_(files) {}

  /// Makes the sections of those durable that are not: of all or of none, since some alone would
  /// take room and serve nobody. Throws std::system_error, also if others would be left without
  /// room on the disk.
  void write(std::span<const LargeFile> files);
  /// As the function of this name does, with what is there of the file.
  [[nodiscard]] FileContent seal(FileKind kind,
                                 std::uint64_t commit,
                                 std::span<const std::string_view> sections,
                                 FileContent content) const;
  /// These have become what they were written for.
  void forget(std::span<const std::shared_ptr<RestOfFile>> committed);
  /// Removes what is no longer needed, as far as the disk obeys.
  void tidy();
  /// Of the temporary files that are still needed.
  [[nodiscard]] std::set<std::string> paths() const;

 private:
  struct Ahead {
    std::shared_ptr<RestOfFile> file;  // Changed by commits, once it is durable.
    FileKind kind = FileKind::kWeights;
    std::vector<std::string_view> sections;
    std::vector<SectionSum> sums;
    std::vector<std::weak_ptr<const void>> owners;
    std::size_t text_bytes = 0;
    std::uint64_t bytes = 0;
    bool is_durable = false;

    [[nodiscard]] bool is_needless() const;
  };

  using Admitted = std::vector<std::list<Ahead>::iterator>;

  /// Enters those that are not there, if the disk has room for them and for all that are being
  /// written.
  [[nodiscard]] Admitted admit(std::span<const LargeFile> files);
  /// Returns the sums of its sections.
  [[nodiscard]] std::vector<SectionSum> write_file(const Ahead& ahead);
  [[nodiscard]] const Ahead* find(std::span<const std::string_view> sections) const;
  [[nodiscard]] const std::string& folder_for(FileKind kind) const {
    return kind == FileKind::kModel ? models_ : jobs_;
  }
  /// A name that is free.
  [[nodiscard]] std::string next_path(FileKind kind);

  const std::string jobs_;
  const std::string models_;
  FileSystem& files_;
  mutable std::mutex mutex_;
  std::list<Ahead> ahead_;
  std::uint64_t last_ = 0;  // number in a name
};

}  // namespace gradmill::coordinator
