// Stores the architecture of a model's networks, alike in safetensors and npz files.
//
// Tensor shapes give the topologies. If the members have an ml::MemberSpec, the metadata holds each
// distinct input layout as `input_layout.K`, and the JSON list `member_specs` gives each member's
// `layout` (K), `link`, `lowest`, `highest` and `weight`.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "model/formats/model_file.h"
#include "model/formats/model_tensors.h"

namespace gradmill::formats {

/// Lists the tensors of the model's networks in file order.
[[nodiscard]] std::vector<TensorInfo> tensors_of(const ModelFile& model);

/// Returns `model.metadata` plus the entries that describe `model.specs`.
[[nodiscard]] std::map<std::string, std::string> metadata_with_members(const ModelFile& model);

/// Sets the topology, precision and members of `model` from `tensors`, which are in file order, and
/// from the entries that it removes from `model.metadata`. Safe for untrusted input. Throws
/// Error(kInvalidInput), prefixed with the file name `name`, if they are malformed or disagree.
void read_members(ModelFile& model, std::span<const TensorInfo> tensors, const std::string& name);

/// Returns the number of columns of the model's standardization: row values, then targets.
[[nodiscard]] std::size_t standardized_columns(const ModelFile& model, const std::string& name);

}  // namespace gradmill::formats
