// The stage that decodes and resizes images once, ahead of the epochs of a network.
#pragma once

#include <vector>

#include "pipeline/split/manifest.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

struct DecodedImage {
  Digest key;  ///< The SHA-256 of its file.
  std::optional<RowError> error{};
  RowWarning warning = RowWarning::kNone;
  std::string_view pixels{};  ///< Bytes [side, side, 3]; empty after an error.
};

struct DecodedImages {
  std::vector<DecodedImage> images;  ///< In the order of the manifest.
  std::vector<Blob> owners;          ///< Of the pixels.
};

/// Runs a task per batch of images. Throws like StageRunner::run().
[[nodiscard]] DecodedImages decode_images(const std::vector<ManifestImage>& images,
                                          std::uint32_t side,
                                          StageRunner& runner);

/// Makes the stage available in this process.
void register_image_stages();

}  // namespace gradmill::pipeline
