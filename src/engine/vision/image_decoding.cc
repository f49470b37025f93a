#include "engine/vision/image_decoding.h"

#include <algorithm>

#include "base/binary_codec.h"
#include "ml/vision/cnn_config.h"
#include "model/pretrained/backbone_runner.h"

namespace gradmill::engine {
namespace {

constexpr const char* kDecodeStage = "decode images";
constexpr std::uint64_t kDecodeTaskBytes = std::uint64_t{16} << 20U;  // Of files and pixels.
constexpr std::size_t kDecodeTaskImages = 2000;

std::string decode_stage(const job::StageInput& input) {
  BinaryReader request = {input.request};
  const auto side = request.next<std::uint32_t>();
  BinaryReader::require(side <= ml::kImageSizeMax);
  ExtentReader files(loader_of({input.attachments.begin(), input.attachments.end()}));
  BinaryWriter output;
  while (!request.rest.empty()) {
    const std::string file = files.read(request.next<FileContent>(), kItemBytesMax + 1);
    const model::ResizedImage image = model::resize_image(file, side, input.stop);
    output.write(sha256(file));
    output.write(image.error);
    output.write(image.warning);
    output.bytes += image.pixels;
  }
  return std::move(output.bytes);
}

/// Returns the call for the first of `images`, as many as make a task.
StageCall decode_call(std::span<const ManifestImage> images, std::uint32_t side) {
  BinaryWriter request;
  request.write(side);
  std::vector<Blob> chunks;
  std::size_t count = 0;
  for (std::uint64_t bytes = 0;
       count < std::min(images.size(), kDecodeTaskImages) && bytes < kDecodeTaskBytes;
       ++count) {
    request.write(images[count].content);
    bytes += ml::image_bytes(side);
    for (const FileExtent& extent : images[count].content) {
      if (std::ranges::count(chunks, extent.chunk, &Blob::ref) == 0) {
        chunks.push_back({extent.chunk, nullptr});
        bytes += extent.chunk.bytes;
      }
    }
  }
  return {job::stage_input(kDecodeStage, std::move(request.bytes), std::move(chunks)), count};
}

}  // namespace

DecodedImages decode_images(const std::vector<ManifestImage>& images,
                            std::uint32_t side,
                            StageRunner& runner) {
  std::vector<StageCall> calls;
  for (std::size_t first = 0; first < images.size(); first += calls.back().rows) {
    calls.push_back(decode_call(std::span(images).subspan(first), side));
  }
  DecodedImages decoded;
  for (const BlobRef& output : runner.run(std::move(calls))) {
    BinaryReader reader = {stage_result(decoded.owners.emplace_back(runner.load(output)))};
    while (!reader.rest.empty()) {
      DecodedImage& image = decoded.images.emplace_back();
      reader.read(image.key);
      reader.read(image.error);
      reader.read(image.warning);
      image.pixels = reader.take(image.error ? 0 : ml::image_bytes(side));
    }
  }
  BinaryReader::require(decoded.images.size() == images.size());
  return decoded;
}

void register_image_stages() { job::register_stage(kDecodeStage, reporting_errors<decode_stage>); }

}  // namespace gradmill::engine
