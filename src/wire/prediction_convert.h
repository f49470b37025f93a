// Converts predictions to and from Thrift. Decoding throws Error(kInvalidInput) naming the field.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include <wire/coordinator_types.h>
#include <wire/node_types.h>

#include "protocol/job_specification.h"
#include "protocol/prediction.h"

namespace gradmill::wire {

/// Concatenates `parts`, which have one element type and width, reusing the memory of `to`.
void fill_rows(Rows& to, std::span<const RawRows> parts);
/// If the values exceed one call, moves them to a blob, which the caller must send with putRows.
[[nodiscard]] std::optional<Blob> detach_large_values(Rows& rows);
/// Returns a view that has passed check_rows(), into `rows` or the blob that putRows has
/// `uploaded`. Throws Error(kUnavailable) if a reconnect has lost that blob.
[[nodiscard]] RawRows rows_from(const Rows& rows, const Blob& uploaded = {});

[[nodiscard]] PredictRowsResponse to_wire(Predictions&& predictions);
[[nodiscard]] Predictions predictions_from(PredictRowsResponse&& response);

[[nodiscard]] PredictResponse to_wire(ModelPredictions&& predictions);
[[nodiscard]] ModelPredictions predictions_from(PredictResponse&& response);

[[nodiscard]] BackboneInfo to_wire(const gradmill::BackboneInfo& backbone);
[[nodiscard]] gradmill::BackboneInfo backbone_from(const BackboneInfo& backbone);

/// Sets the fields `members` and `member_groups`.
void fill_members(ModelDetails& to, std::span<const ml::MemberGroup> groups);

[[nodiscard]] ServedModelResponse to_wire(const ServedModel& model);
[[nodiscard]] ServedModel served_model_from(ServedModelResponse&& response);

/// Returns the NAME@VERSION that `job` uses if it was submitted with `reference`. A resubmission
/// refers to that version even if the alias has moved.
[[nodiscard]] std::optional<std::string> version_meant_by(const std::string& reference,
                                                          const GetJobResponse& job);

/// Decodes a page size and caps it at kPredictionRowsMax.
[[nodiscard]] std::uint32_t rows_max_from(std::int32_t rows_max);
[[nodiscard]] JobPredictionsResponse to_wire(JobPredictions&& predictions);
/// Decodes a response and checks it against its request and model; see check_predictions().
[[nodiscard]] JobPredictions job_predictions_from(JobPredictionsResponse&& response,
                                                  const JobPredictionsRequest& request,
                                                  const gradmill::ServedModel& model);

}  // namespace gradmill::wire
