#include "pipeline/vision/image_decoding.h"

#include <algorithm>

#include "base/binary_codec.h"
#include "ml/learners/cnn/cnn_config.h"
#include "model/pretrained/backbone_runner.h"
#include "protocol/worker_faults.h"

namespace gradmill::pipeline {
namespace {

constexpr const char* kDecodeStage = "decode images";
constexpr std::uint64_t kDecodeTaskBytes = std::uint64_t{16} << 20U;  // Of files and pixels.
constexpr std::size_t kDecodeTaskImages = 2000;

void write_decoded_image(BinaryWriter& output, const DecodedImage& image) {
  output.write(image.key);
  output.write(image.error);
  output.write(image.warning);
  output.bytes += image.pixels;
}

DecodedImage read_decoded_image(BinaryReader& reader, std::uint32_t side) {
  DecodedImage image;
  reader.read(image.key);
  reader.read(image.error);
  reader.read(image.warning);
  image.pixels = reader.take(image.error ? 0 : ml::image_bytes(side));
  return image;
}

std::string decode_stage(const job::StageInput& input) {
  BinaryReader request = {input.request};
  const auto side = request.next<std::uint32_t>();
  BinaryReader::require(side <= ml::kImageSizeMax);
  ExtentReader files(loader_of({input.attachments.begin(), input.attachments.end()}));
  BinaryWriter output;
  while (!request.rest.empty()) {
    const std::string file = files.read(request.next<FileContent>(), kItemBytesMax + 1);
    const model::ResizedImage image = model::resize_image(file, side, input.stop);
    throw_if_out_of_memory(image.error);
    write_decoded_image(output, {sha256(file), image.error, image.warning, image.pixels});
  }
  return std::move(output.bytes);
}

/// See job::ItemRetry::find_fault. The output has `count` images.
std::optional<RowError> find_decoding_fault(std::uint32_t side,
                                            std::size_t count,
                                            std::string_view output) try {
  BinaryReader reader = {output};
  std::optional<RowError> fault;
  for (std::size_t n = 0; n < count; ++n) {
    if (const auto error = read_decoded_image(reader, side).error; is_worker_fault(error)) {
      fault = error;
    }
  }
  return fault;
} catch (const Error&) {  // The workflow reports a failed stage or a malformed output.
  return std::nullopt;
}

/// See job::ItemRetry::merge.
std::string merge_decodings(std::uint32_t side,
                            std::size_t count,
                            std::string_view earlier,
                            std::string_view later) {
  BinaryReader earlier_images = {earlier};
  BinaryReader later_images = {later};
  BinaryWriter merged;
  for (std::size_t n = 0; n < count; ++n) {
    const DecodedImage first = read_decoded_image(earlier_images, side);
    const DecodedImage second = read_decoded_image(later_images, side);
    write_decoded_image(merged, supersedes(second.error, first.error) ? second : first);
  }
  return std::move(merged.bytes.append(later_images.rest));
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
      if (!std::ranges::contains(chunks, extent.chunk, &Blob::ref)) {
        chunks.push_back({extent.chunk, nullptr});
        bytes += extent.chunk.bytes;
      }
    }
  }
  return {job::stage_input(kDecodeStage, std::move(request.bytes), std::move(chunks)),
          count,
          {std::bind_front(find_decoding_fault, side, count),
           std::bind_front(merge_decodings, side, count)}};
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
  for (const StageOutput& output : runner.run(std::move(calls))) {
    BinaryReader reader = {stage_result(decoded.owners.emplace_back(runner.load(output.result)))};
    while (!reader.rest.empty()) {
      decoded.images.push_back(read_decoded_image(reader, side));
    }
  }
  BinaryReader::require(decoded.images.size() == images.size());
  return decoded;
}

void register_image_stages() { job::register_stage(kDecodeStage, reporting_errors<decode_stage>); }

}  // namespace gradmill::pipeline
