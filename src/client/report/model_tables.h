// Models for people and scripts.
#pragma once

#include <iosfwd>
#include <string>
#include <vector>

#include <wire/coordinator_types.h>

#include "client/request/request.h"
#include "table/encoder.h"

namespace gradmill::client {

/// As a table or a JSON list, in the order given.
void write_models(std::ostream& to, const std::vector<wire::ModelSummary>& models, Format format);

/// Text has the last errors and the worst confusions; JSON all of them. A model without a version
/// is a file; `encoder` counts if the model has one.
void write_model_details(std::ostream& to,
                         const wire::ModelDetails& model,
                         Format format,
                         const table::Encoder& encoder = {});

/// Where an alias of the model stands now, and stood before.
void write_move(std::ostream& to,
                const std::string& model,
                const wire::AliasMove& move,
                Format format);

}  // namespace gradmill::client
