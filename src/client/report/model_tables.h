// The output of the `model` commands.
#pragma once

#include <iosfwd>
#include <string>
#include <vector>

#include <wire/coordinator_types.h>

#include "client/request/request.h"
#include "table/encode/encoder.h"

namespace gradmill::client {

/// Prints model versions in the given order, as a table or a JSON array.
void write_models(std::ostream& to, const std::vector<wire::ModelSummary>& models, Format format);

/// Prints a model's metadata, metrics and input columns.
///
/// Text shows only the latest validation errors and the most frequent misclassifications; JSON has
/// all of them. Version 0 denotes a local file. `encoder` is used only if `model.has_encoder`.
void write_model_details(std::ostream& to,
                         const wire::ModelDetails& model,
                         Format format,
                         const table::Encoder& encoder = {},
                         const std::vector<std::string>& text_columns = {});

/// Prints which model version an alias pointed to before and after a promotion or rollback.
void write_alias_move(std::ostream& to,
                      const std::string& model,
                      const wire::AliasMove& move,
                      Format format);

}  // namespace gradmill::client
