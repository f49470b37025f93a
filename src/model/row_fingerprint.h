// Recognises the rows that a model was trained on, by a bottom-k sketch of their hashes (Cohen and
// Kaplan 2007).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "model/signature.h"

namespace gradmill::model {

/// Returns JSON of at most 10 kB that describes the features of the training `rows`. They are a
/// random sample of `all_rows` rows.
[[nodiscard]] std::string row_fingerprint(const Signature& signature,
                                          const table::Table& table,
                                          std::span<const std::uint32_t> rows,
                                          std::uint64_t all_rows);

/// Estimates the share of the rows of a prepared `table` that are training rows. Returns 0 if
/// chance explains the equal rows, or if Signature::fingerprint is absent or malformed.
[[nodiscard]] double training_row_share(const Signature& signature, const table::Table& table);

}  // namespace gradmill::model
