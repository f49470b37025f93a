// A model as named tensors and texts, as a safetensors file stores it.
//
// The functions are safe for untrusted input. They throw Error(kInvalidInput) with a reason for
// not_a_model().
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "model/formats/model_file.h"

namespace gradmill::formats {

/// The metadata value `format` of the files that this release writes.
inline constexpr std::string_view kModelFormat = "gradmill 8";
/// That of release 0.4, whose encoder lists the terms of texts instead of their hashes.
inline constexpr std::string_view kFormatWithTerms = "gradmill 7";
/// That of release 0.3, which also has no checksum.
inline constexpr std::string_view kFormatWithoutChecksum = "gradmill 6";

/// Returns whether a file of this format must start with a checksum.
[[nodiscard]] inline bool has_checksum(std::string_view format) {
  return format == kModelFormat || format == kFormatWithTerms;
}

/// The limit on the members in a file. An ensemble has one per fold and candidate.
inline constexpr std::uint32_t kFileMembersMax = 512;

/// The contents of a file, before they are interpreted.
struct StoredModel {
  std::map<std::string, std::string> metadata;
  ml::Standardization standardization;
  std::vector<ml::Tensor> tensors;  ///< Their names are valid, and their data matches their shapes.
  std::list<std::string> buffers;   ///< Owns the data of the tensors that are not views of a file.

  /// Removes a metadata entry and returns its value, or an empty string if it is absent.
  std::string take(const std::string& key);
};

/// Describes how to create a model's members from its tensors.
struct Manifest {
  struct Entry {
    std::string learner;
    ml::MemberSettings settings;
    double weight = 1;
  };

  /// Appends a member, unless its weight is invalid or the members exceed a size limit.
  void add(Entry member);

  ml::Problem problem;  ///< Without the standardization.
  std::vector<Entry> members;
  std::size_t settings_bytes = 0;
};

/// Lists the tensors of a model's members and backbone, under their stored names, in file order.
[[nodiscard]] std::vector<ml::Tensor> stored_tensors(const ModelFile& model);

/// Returns `model.metadata` plus the format version and the manifest.
[[nodiscard]] std::map<std::string, std::string> stored_metadata(const ModelFile& model);

/// Validates `stored`, which may have any supported format version, and creates its members.
/// Verifies the `parameters_sha256` of release 0.3. If has_checksum(), the caller must have
/// verified the file's own checksums.
[[nodiscard]] ModelFile load_stored_model(StoredModel stored, const ImportOptions& options);

/// Creates the error with the code kDamagedModel.
[[nodiscard]] Error damaged_model(const std::string& evidence);

/// Returns the prefix of a member's tensor names: "members.INDEX.", or nothing for an only member.
[[nodiscard]] std::string member_prefix(std::size_t index, std::size_t count);

/// Divides stored tensors among `count` members, and removes their prefixes.
[[nodiscard]] std::vector<std::vector<ml::Tensor>> tensors_by_member(
    std::span<const ml::Tensor> tensors, std::size_t count);

/// Parses a metadata value that is a JSON array. `what` names it in messages.
[[nodiscard]] nlohmann::json parse_metadata_list(const std::string& text, const std::string& what);

[[nodiscard]] ml::Objective parse_objective(const std::string& name);

/// Throws unless `name` is short and plain enough to appear in messages.
void check_tensor_name(std::string_view name);

/// Throws if the tensor has a NaN or an infinite element.
void check_finite(const ml::Tensor& tensor);

/// Returns the index of the first NaN or infinite element of `data`, or nullopt if all are finite.
[[nodiscard]] std::optional<std::size_t> find_non_finite(std::string_view data,
                                                         ml::TensorType type);

}  // namespace gradmill::formats
