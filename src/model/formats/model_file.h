// A model in memory, and its native file format, safetensors (docs/reference/model-files.md).
//
// The data section holds the members' tensors in order, and then those of the crosses, so its
// SHA-256 is `parameters_sha256`. The tensors of a pretrained network follow them. The header
// starts with a checksum of the rest of the file.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "base/error.h"
#include "ml/crosses/cross_tables.h"
#include "ml/decision.h"
#include "ml/inference/member.h"
#include "ml/problem.h"
#include "protocol/backbone_info.h"

namespace gradmill::formats {

/// A pretrained network inside a model file. Cheap to copy.
struct Backbone {
  BackboneInfo info{};
  SharedBytes file{};  ///< A whole model file with this network, which worker processes read.
  std::map<std::string, std::string_view> tensors{};  ///< Its U8 tensors, as views into `file`.
  std::vector<std::string> text_columns{};  ///< The columns that a head embeds, in feature order.
  std::uint32_t classes = 0;                ///< Of the network's own classifier; 0 if it has none.
  /// The original safetensors file of a network that can be fine-tuned, or else empty. It is a view
  /// into `file`, and is not among `tensors`, because inference does not need it.
  std::string_view weights{};
};

/// The contents of a model file, whichever release wrote it. Copies share the members.
struct ModelFile {
  ml::Problem problem{};  ///< Has its default values if there are no members.
  /// The model predicts their weighted mean. Empty only for a pretrained network without a head.
  std::vector<ml::WeightedMember> members{};
  /// The JSON values `encoder` and `labels`, and the record of the training. The entries for the
  /// format version, `problem` and `members` are added on writing and removed on reading.
  std::map<std::string, std::string> metadata{};
  /// If set, the members are a head on this network's embeddings.
  std::optional<Backbone> backbone{};
  ml::CrossTablesPtr crosses{};  ///< Null unless a member uses target statistics.

  /// Returns the metadata value for `key`, or an empty string if the key is absent.
  [[nodiscard]] std::string metadata_value(const std::string& key) const {
    const auto found = metadata.find(key);
    return found == metadata.end() ? "" : found->second;
  }
};

/// How to read the bare layers of an MLP that another tool wrote.
struct ImportOptions {
  std::string activation{};  ///< Used if the file does not name an activation.
  /// Called if a single logistic output is converted to the equivalent two-class softmax.
  std::function<void()> on_logistic_output{};
};

/// The diagnostic code of a model file that fails its checksum.
inline constexpr const char* kDamagedModel = "damaged_model";
/// That of a model file that is older than the previous release.
inline constexpr const char* kOutdatedModel = "outdated_model";

/// Creates the Error(kInvalidInput) that reports why the file `name` is not a valid model.
[[nodiscard]] Error not_a_model(const std::string& name, const Error& why);

/// Returns `parameters_sha256`: the SHA-256 of the tensors of the members and the crosses.
[[nodiscard]] Digest parameters_digest(const ModelFile& model);
/// Returns the size of these tensors in bytes.
[[nodiscard]] std::uint64_t parameters_size(const ModelFile& model);

/// Returns the class labels from the metadata, defaulting to "0", "1", and so on. The result is
/// empty for regression. Throws Error(kInvalidInput) unless each class has one unique label.
[[nodiscard]] std::vector<std::string> labels_of(const ModelFile& model);

/// Returns the decision from the metadata, or the default. Throws Error(kInvalidInput) if it is
/// malformed.
[[nodiscard]] ml::Decision decision_of(const ModelFile& model);
/// Adds `decision` to the metadata, unless it has no meaning for the model's problem.
void store_decision(const ml::Decision& decision, ModelFile& model);

/// Returns the default class labels "0", "1", ..., up to `classes - 1`.
[[nodiscard]] std::vector<std::string> numbered_labels(std::uint32_t classes);

/// Serialises the part of a safetensors file that precedes the data section: a 64-bit length and
/// the JSON header with the checksum, padded with spaces to a multiple of 8 bytes.
///
/// The output is deterministic. Throws Error(kInvalidInput) if the metadata is not valid UTF-8 or
/// the header plus `spare_bytes` would exceed 16 MiB.
[[nodiscard]] std::string encode_model_header(const ModelFile& model, std::size_t spare_bytes = 0);

/// Returns views of the bytes that follow the header, in file order.
[[nodiscard]] std::vector<std::string_view> data_section(const ModelFile& model);

/// Serialises a whole model file. A file with a backbone goes to a mapped temporary file.
[[nodiscard]] SharedBytes encode_model_file(const ModelFile& model);

/// Verifies, parses and validates a complete safetensors model file. A backbone shares
/// `bytes`. Safe for untrusted input: sizes are checked against the file before memory is
/// allocated.
///
/// The header may list the tensors in any order, but their data must be contiguous, finite and in
/// the members' order. Throws not_a_model() with the file name `name`.
[[nodiscard]] ModelFile decode_model(const SharedBytes& bytes,
                                     const std::string& name,
                                     const ImportOptions& options = {});
/// Like the other overload, but a backbone has a copy of `bytes`.
[[nodiscard]] ModelFile decode_model(std::string_view bytes, const std::string& name);

/// Makes `head` a model on the backbone of `pretrained`, without its classes, head and `weights`.
/// `text_columns` is empty for images. Throws Error(kInvalidInput) if the two do not fit together.
void attach_backbone(ModelFile& head,
                     const ModelFile& pretrained,
                     const std::vector<std::string>& text_columns);

/// Splits a model file into consecutive parts: the header with any head, and then each tensor of
/// the backbone. No part can be split again. Returns nothing for any other content.
[[nodiscard]] std::vector<std::string_view> split_at_backbone(std::string_view bytes);

/// Reverses attach_backbone().
void detach_backbone(ModelFile& model);

}  // namespace gradmill::formats
