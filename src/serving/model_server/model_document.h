// The OpenAPI document of a served model.
#pragma once

#include "serving/rest/inference/table_model.h"
#include "serving/rest/route.h"

namespace gradmill::model_server {

/// The value of a text column in examples.
inline constexpr const char* kExampleText = "an example text";
/// A grey PNG of 8 x 8 pixels, in base64.
inline constexpr const char* kExampleImage =
    "iVBORw0KGgoAAAANSUhEUgAAAAgAAAAICAAAAADhZOFXAAAADklEQVR42mNogAIGyhgAgIQgARDoahcAAAAASUVORK5CYI"
    "I=";

/// Describes `operations` with the columns of `model`, and with examples that it accepts. These
/// consist of rounded medians and known categories, not of training rows. If `model` is null, as
/// for a caller without the token, the document reveals nothing about it.
[[nodiscard]] nlohmann::ordered_json model_document(const rest::Operations& operations,
                                                    const rest::TableModel* model);

}  // namespace gradmill::model_server
