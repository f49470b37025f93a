// The native model format, a safetensors file.
//
// The data section holds the little-endian tensors `layers.N.weight` [out, in] and `layers.N.bias`
// [out], ordered by layer with the weight before the bias. It is identical to the flat parameter
// vector, so its SHA-256 is `parameters_sha256`. An ensemble prefixes each name with `members.M.`
// and is ordered by member first. A member's layers may be followed by its lookup tables
// `embedding` and `statistics`; model_members.h has the metadata that describes them.
//
// The metadata keys `standardization_mean` and `standardization_deviation` are optional JSON arrays
// with one number per feature, followed by one per regression target. A model trained on a table
// also has the JSON values `encoder` and `labels`.
//
// A pretrained network follows the MLP, which is then optional, as the U8 tensors `backbone.graph`
// and, for texts, `backbone.tokenizer`. The JSON values `backbone` and `text_columns` describe it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob.h"
#include "ml/predictor.h"
#include "ml/standardization.h"
#include "ml/topology.h"
#include "ml/training_config.h"
#include "protocol/backbone_info.h"

namespace gradmill::formats {

/// The format version written to a model file that holds a single network without a feature encoder
/// or class labels.
inline constexpr std::string_view kNetworkFormat = "gradmill 1";
/// The format version written to a model file that holds an ensemble, a feature encoder or class
/// labels. The higher version keeps older releases from misreading such a model.
inline constexpr std::string_view kTableModelFormat = "gradmill 3";
/// The format version of a model file that holds a pretrained network.
inline constexpr std::string_view kPretrainedFormat = "gradmill 4";
/// The format version of a model file whose members have input layouts, links or unequal weights.
inline constexpr std::string_view kMemberSpecFormat = "gradmill 5";

/// A pretrained network inside a model file. Cheap to copy.
struct Backbone {
  BackboneInfo info{};
  SharedBytes file{};  ///< A whole model file with this network, which worker processes read.
  std::map<std::string, std::string_view> tensors{};  ///< Its U8 tensors, as views into `file`.
  std::vector<std::string> text_columns{};  ///< The columns that a head embeds, in feature order.
  std::uint32_t classes = 0;                ///< Of the network's own classifier; 0 if it has none.
};

/// The in-memory contents of a model file: architecture, parameters and metadata.
struct ModelFile {
  ml::Topology topology;  ///< Of the first member.
  ml::Precision precision = ml::Precision::kFloat;
  /// The per-column scaling to apply whenever the model is used. Empty if there is none.
  ml::Standardization standardization;
  /// The model file's key-value metadata (safetensors `__metadata__`), without the standardization
  /// statistics and `specs`.
  std::map<std::string, std::string> metadata;
  /// The raw bytes of every ensemble member's flat parameter vector, concatenated.
  std::string parameters;
  /// The number of ensemble members. Their predictions are averaged.
  std::uint32_t members = 1;
  /// If set, the MLP is a head on this network's embeddings, or is absent.
  std::optional<Backbone> backbone{};
  /// Describes each member. If empty, the members are equally weighted MLPs with `topology`.
  std::vector<ml::MemberSpec> specs{};

  /// Returns the description of a member, whether or not `specs` is empty.
  [[nodiscard]] ml::MemberSpec spec(std::size_t member) const {
    return specs.empty() ? ml::MemberSpec{.topology = topology} : specs[member];
  }
  /// Returns the number of values in an encoded row. The model must have an MLP.
  [[nodiscard]] std::uint32_t row_width() const {
    return specs.empty() ? topology.features() : specs.front().row_width();
  }

  /// Returns false for a pretrained model without a head, whose topology is empty.
  [[nodiscard]] bool has_mlp() const { return !backbone || !parameters.empty(); }

  /// Returns the metadata value for `key`, or an empty string if the key is absent.
  [[nodiscard]] std::string metadata_value(const std::string& key) const {
    const auto found = metadata.find(key);
    return found == metadata.end() ? "" : found->second;
  }
};

/// Returns the hidden layers' activation function, or nullopt if the metadata does not specify it.
/// Throws Error(kInvalidInput), prefixed with the file name `name`, for an unknown activation.
[[nodiscard]] std::optional<ml::Activation> activation_of(const ModelFile& model,
                                                          const std::string& name);

/// Returns the class labels from the metadata, defaulting to "0", "1", and so on. The result is
/// empty for regression. Throws Error(kInvalidInput) unless each class has one unique label.
[[nodiscard]] std::vector<std::string> labels_of(const ModelFile& model);

/// Returns the default class labels "0", "1", ..., up to `classes - 1`.
[[nodiscard]] std::vector<std::string> numbered_labels(std::uint32_t classes);

/// Converts an imported binary classifier with a single logit z, as scikit-learn produces, to the
/// two outputs (0, z), whose softmax gives the same probabilities. Returns whether `model` changed.
bool convert_logistic_to_softmax(ModelFile& model, const std::string& name);

/// Converts a model file to the ml::Network used for prediction. Throws Error(kInvalidInput) if the
/// metadata does not specify a known activation function.
[[nodiscard]] ml::Network network_of(ModelFile model);

/// Serialises the part of a safetensors file that precedes the data section: a 64-bit length and
/// the JSON header, padded with spaces to a multiple of 8 bytes.
///
/// The output is deterministic and independent of `model.parameters`. Throws Error(kInvalidInput)
/// if the metadata is not valid UTF-8 or the header would exceed 16 MiB.
[[nodiscard]] std::string encode_model_header(const ModelFile& model);

/// Parses and validates a complete safetensors model file. Safe for untrusted input: sizes are
/// checked against the file before memory is allocated.
///
/// All tensors must have the same dtype (F32 or F64), consistent shapes and finite values. The
/// header may list them in any order, but their data must be contiguous and in layer order.
/// Throws Error(kInvalidInput), prefixed with the file name `name`, if the file is invalid.
[[nodiscard]] ModelFile decode_model(std::string_view bytes, const std::string& name);
/// Like the other overload, but a backbone shares `bytes` instead of copying them.
[[nodiscard]] ModelFile decode_model(const SharedBytes& bytes, const std::string& name);

/// Returns views of the bytes that follow the header, in file order.
[[nodiscard]] std::vector<std::string_view> data_section(const ModelFile& model);

/// Serialises a whole model file. One with a backbone goes to a mapped temporary file.
[[nodiscard]] SharedBytes encode_model_file(const ModelFile& model);

/// Makes `head` a model on the backbone of `pretrained`, whose own classes and head are dropped.
/// `text_columns` is empty for images. Throws Error(kInvalidInput) if the two do not fit together.
void attach_backbone(ModelFile& head,
                     const ModelFile& pretrained,
                     const std::vector<std::string>& text_columns);

}  // namespace gradmill::formats
