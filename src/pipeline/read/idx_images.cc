#include "pipeline/read/idx_images.h"

#include <algorithm>
#include <iterator>
#include <memory>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/idx_array.h"
#include "table/cell_text.h"
#include "table/read/array_columns.h"
#include "table/read/array_table.h"
#include "table/text_input.h"

namespace gradmill::pipeline {
namespace {

// A small gzipped file can expand to any size. The largest EMNIST set fits within these limits.
constexpr std::uint64_t kIdxImagesMax = 1'000'000;
constexpr std::uint64_t kIdxPixelsMax = std::uint64_t{1} << 30U;

/// Encodes rows of pixels as a BMP file with a palette of 256 greys.
std::string greyscale_bmp(std::string_view pixels, std::size_t width) {
  constexpr std::size_t kGreys = 256;
  constexpr std::size_t kInfoBytes = 40;
  constexpr std::size_t kPixelsAt = 14 + kInfoBytes + 4 * kGreys;
  constexpr std::size_t kOnePlaneOfEightBits = 0x0008'0001;
  const auto append_words = [](std::string& to, std::initializer_list<std::size_t> words) {
    for (const std::size_t word : words) {
      for (const unsigned shift : {0U, 8U, 16U, 24U}) {
        to += static_cast<char>(word >> shift);
      }
    }
  };
  static const std::string palette = [&] {
    std::string colours;
    for (std::size_t grey = 0; grey < kGreys; ++grey) {
      append_words(colours, {grey * 0x01'01'01});
    }
    return colours;
  }();
  const std::size_t height = pixels.size() / width;
  const std::size_t stride = (width + 3) / 4 * 4;
  std::string file = "BM";
  append_words(file, {kPixelsAt + stride * height, 0, kPixelsAt});
  append_words(file, {kInfoBytes, width, height, kOnePlaneOfEightBits, 0, 0, 0, 0, kGreys, 0});
  file += palette;
  for (std::size_t row = height; row-- > 0;) {
    file.append(pixels.substr(row * width, width)).append(stride - width, '\0');
  }
  return file;
}

formats::NpyArray read_idx_header(table::ByteInput& input) {
  std::string start;
  input.read(start);  // The first chunk always contains the whole header.
  return formats::parse_idx(std::move(start), input.name());
}

void read_idx_labels(table::ByteInput input, ItemSet& images) {
  formats::NpyArray array = read_idx_header(input);
  require_input(
      array.shape == std::vector<std::uint64_t>{images.size()},
      fmt::format("{} must have one label for each of the {} images", input.name(), images.size()));
  const std::vector<table::Column> columns = table::columns_of_array(
      std::move(array), [&](std::string& to) { return input.read(to); }, input.name());
  for (std::size_t n = 0; n < images.size(); ++n) {
    images[n].label = columns.front().original_text(n);
  }
}

/// Reads image files, and limits their total size.
class IdxImageReader {
 public:
  ItemSet read(const std::string& path, const table::FileSystem& files) {
    const auto array = std::make_shared<const formats::NpyArray>(read_pixels(files.open(path)));
    const std::string name = table::to_utf8(path);
    ItemSet images(array->shape[0]);
    for (std::size_t n = 0; n < images.size(); ++n) {
      images[n].name = fmt::format("{}#{}", name, n);
      images[n].read = [array, n] {
        const std::size_t area = array->shape[1] * array->shape[2];
        return greyscale_bmp(array->data().substr(n * area, area), array->shape[2]);
      };
    }
    if (const std::optional<std::string> labels = table::find_label_file(path, files)) {
      read_idx_labels(files.open(*labels), images);
    }
    return images;
  }

  [[nodiscard]] std::uint32_t longest_side() const { return static_cast<std::uint32_t>(side_); }

 private:
  formats::NpyArray read_pixels(table::ByteInput input) {
    formats::NpyArray array = read_idx_header(input);
    const std::uint64_t pixels = formats::expected_data_bytes(array, 1, input.name());
    require_input(array.dtype == ">u1" && array.shape.size() == 3 && pixels > 0,
                  input.name() + " contains no 8-bit images");
    require_input(
        array.shape[0] <= images_left_ && pixels <= pixels_left_,
        fmt::format("{}: IDX files can have at most {} images and {} GiB of pixels in total",
                    input.name(),
                    kIdxImagesMax,
                    kIdxPixelsMax >> 30U));
    images_left_ -= array.shape[0];
    pixels_left_ -= pixels;
    side_ = std::max({side_, array.shape[1], array.shape[2]});
    while (array.data().size() <= pixels && input.read(array.bytes)) {
    }
    formats::check_elements(array, 1, input.name());
    return array;
  }

  std::uint64_t images_left_ = kIdxImagesMax;
  std::uint64_t pixels_left_ = kIdxPixelsMax;
  std::uint64_t side_ = 0;
};

bool has_idx_training_files(const DataPaths& paths, const FileSystemOf& files_of) try {
  return std::ranges::all_of(
      find_data_files({paths.training}, files_of).training,
      [&](const std::string& path) { return is_idx_image_file(path, files_of(path)); });
} catch (const Error& error) {
  if (error.code() != ErrorCode::kInvalidInput) {
    throw;
  }
  return false;  // A directory has no array or table files.
}

}  // namespace

bool is_idx_image_file(const std::string& path, const table::FileSystem& files) try {
  constexpr std::string_view kMagic("\0\0\x08\x03", 4);
  return path != "-" && files.is_regular_file(path) && files.open(path).start().starts_with(kMagic);
} catch (const Error& error) {
  if (error.code() != ErrorCode::kInvalidInput) {
    throw;
  }
  return false;  // The reader of the other formats reports an unreadable file.
}

ItemSet read_idx_images(const std::string& path, const table::FileSystem& files) {
  return IdxImageReader().read(path, files);
}

std::optional<ImageSet> find_idx_images(const DataPaths& paths, const FileSystemOf& files_of) {
  if (!has_idx_training_files(paths, files_of)) {
    return std::nullopt;
  }
  DataFiles files = find_data_files(paths, files_of);
  IdxImageReader reader;
  const auto read_all = [&](const std::vector<std::string>& part) {
    ItemSet all;
    for (const std::string& path : part) {
      std::ranges::move(reader.read(path, files_of(path)), std::back_inserter(all));
      if (!table::find_label_file(path, files_of(path))) {
        throw table::missing_label_file(path);
      }
    }
    return all;
  };
  ImageSet images = {.training = read_all(files.training)};
  images.image_size = reader.longest_side();
  images.validation = read_all(files.validation);
  images.ignored_files = std::move(files.ignored);
  return images;
}

}  // namespace gradmill::pipeline
