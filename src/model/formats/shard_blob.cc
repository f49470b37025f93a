#include "model/formats/shard_blob.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>
#include <variant>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "ml/topology.h"

namespace gradmill::formats {
namespace {

constexpr std::uint32_t kShardFeaturesMax = 1U << 20U;  // A row can hold the pixels of an image.

static_assert(std::endian::native == std::endian::little, "requires a little-endian host");

constexpr std::uint32_t kVersion = 1;
constexpr std::uint32_t kRegressionVersion = 2;
constexpr std::uint16_t kElementByte = 0;
constexpr std::uint16_t kElementFloat = 1;
constexpr std::uint16_t kHasWeights = 1;
constexpr std::uint16_t kHasBlocks = 2;

/// The header fields that follow the magic string, in file order.
struct Header {
  std::uint32_t version = kVersion;
  std::uint32_t rows = 0;
  std::uint32_t features = 0;
  std::uint32_t classes = 0;
  std::uint16_t element = 0;
  std::uint16_t flags = 0;
  std::uint32_t target_count = 0;

  /// Returns the size in bytes of one row's class label or regression targets.
  [[nodiscard]] std::uint64_t target_bytes() const {
    return target_count == 0 ? sizeof(std::uint16_t) : target_count * sizeof(double);
  }
  [[nodiscard]] std::uint64_t weight_bytes() const {
    return (flags & kHasWeights) != 0 ? sizeof(float) : 0;
  }
  [[nodiscard]] std::uint64_t block_bytes() const { return (flags & kHasBlocks) != 0 ? 1 : 0; }
};
constexpr std::size_t kHeaderBytes = 32;
static_assert(kShardMagic.size() + sizeof(Header) == kHeaderBytes);

constexpr std::array kShardSections = {&ShardView::values,
                                       &ShardView::labels,
                                       &ShardView::targets,
                                       &ShardView::weights,
                                       &ShardView::blocks};

Error invalid_shard(const std::string& why) { return invalid_input("shard blob: " + why); }

std::uint32_t classes_of(const std::vector<std::uint16_t>& labels) {
  return labels.empty() ? 0 : std::uint32_t{*std::max_element(labels.begin(), labels.end())} + 1;
}

template <class T>
bool all_finite(const std::vector<T>& values) {
  return std::all_of(values.begin(), values.end(), [](T x) { return std::isfinite(x); });
}

template <typename T>
void append(std::string& bytes, const std::vector<T>& values) {
  if (values.empty()) {
    return;  // data() may be null, which memcpy does not allow.
  }
  const std::size_t offset = bytes.size();
  bytes.resize(offset + values.size() * sizeof(T));
  std::memcpy(bytes.data() + offset, values.data(), values.size() * sizeof(T));
}

/// Removes and returns the first `count` values of `bytes`, which must be long enough.
template <typename T>
std::vector<T> take(std::string_view& bytes, std::size_t count) {
  std::vector<T> values(count);
  std::memcpy(values.data(), bytes.data(), count * sizeof(T));
  bytes.remove_prefix(count * sizeof(T));
  return values;
}

/// Copies `count` rows of `width` values each, starting at row `first` and stepping by `stride`.
template <typename T>
std::vector<T> gather(std::string_view bytes,
                      std::size_t width,
                      std::size_t first,
                      std::size_t count,
                      std::size_t stride) {
  std::vector<T> values(count * width);
  for (std::size_t n = 0; n < count; ++n) {
    std::memcpy(
        &values[n * width], &bytes[(first + n * stride) * width * sizeof(T)], width * sizeof(T));
  }
  return values;
}

/// Parses a blob's header and checks it against the limits and the blob's size.
Header checked_header(std::string_view bytes) {
  if (bytes.size() < kHeaderBytes) {
    throw invalid_shard("has " + std::to_string(bytes.size()) + " bytes; the header alone has " +
                        std::to_string(kHeaderBytes));
  }
  if (!bytes.starts_with(kShardMagic)) {
    throw invalid_shard("does not start with GMSHARD1");
  }
  Header header;
  std::memcpy(&header, bytes.data() + kShardMagic.size(), sizeof header);
  if (header.version != (header.target_count == 0 ? kVersion : kRegressionVersion)) {
    throw invalid_shard("has version " + std::to_string(header.version) + " and " +
                        std::to_string(header.target_count) +
                        " regression targets, which is not supported");
  }
  if (header.rows == 0) {
    throw invalid_shard("has no rows");
  }
  if (header.features == 0 || header.features > kShardFeaturesMax) {
    throw invalid_shard("has " + std::to_string(header.features) + " features; 1 to " +
                        std::to_string(kShardFeaturesMax) + " are allowed");
  }
  if (header.target_count > ml::kUnitsMax) {
    throw invalid_shard("has " + std::to_string(header.target_count) +
                        " regression targets; at most " + std::to_string(ml::kUnitsMax) +
                        " are allowed");
  }
  if ((header.classes == 0) != (header.target_count > 0) || header.classes > kClassesMax) {
    throw invalid_shard("has " + std::to_string(header.classes) + " classes; 1 to " +
                        std::to_string(kClassesMax) + " are allowed, or 0 for regression");
  }
  if (header.element > kElementFloat || header.flags > (kHasWeights | kHasBlocks)) {
    throw invalid_shard("has an unknown element type");
  }
  // The row count fits in 32 bits and the row size in 20 bits, so this cannot overflow.
  const std::uint64_t row_bytes =
      std::uint64_t{header.features} * (header.element == kElementByte ? 1 : sizeof(float)) +
      header.target_bytes() + header.weight_bytes() + header.block_bytes();
  const std::uint64_t expected = kHeaderBytes + header.rows * row_bytes;
  if (bytes.size() != expected) {
    throw invalid_shard("has " + std::to_string(bytes.size()) + " bytes; its header declares " +
                        std::to_string(expected));
  }
  return header;
}

/// Validates the entire blob and decodes everything except the feature matrix.
ml::Shard without_features(std::string_view bytes) {
  const Header header = checked_header(bytes);
  bytes.remove_prefix(kHeaderBytes);
  ml::Shard shard;
  shard.rows = header.rows;
  shard.features = header.features;
  shard.classes = header.classes;
  shard.target_count = header.target_count;
  if (header.block_bytes() != 0) {
    std::string_view last = bytes.substr(bytes.size() - shard.rows);
    shard.blocks = take<std::uint8_t>(last, shard.rows);
    bytes.remove_suffix(shard.rows);
  }
  if (header.weight_bytes() != 0) {
    std::string_view last = bytes.substr(bytes.size() - shard.rows * sizeof(float));
    shard.weights = take<float>(last, shard.rows);
    if (!all_finite(shard.weights) ||
        *std::min_element(shard.weights.begin(), shard.weights.end()) <= 0) {
      throw invalid_shard("has a sample weight that is not finite and positive");
    }
  }
  const std::size_t count = std::size_t{shard.rows} * shard.features;
  const bool has_floats = header.element == kElementFloat;
  for (std::size_t n = 0; has_floats && n < count; ++n) {
    float feature = 0;
    std::memcpy(&feature, bytes.data() + n * sizeof feature, sizeof feature);
    if (!std::isfinite(feature)) {
      throw invalid_shard("has a feature that is not finite");
    }
  }
  bytes.remove_prefix(count * (has_floats ? sizeof(float) : 1));
  if (shard.target_count > 0) {
    shard.targets = take<double>(bytes, std::size_t{shard.rows} * shard.target_count);
    if (!all_finite(shard.targets)) {
      throw invalid_shard("has a target that is not finite");
    }
    return shard;
  }
  shard.labels = take<std::uint16_t>(bytes, shard.rows);
  const std::uint32_t classes = classes_of(shard.labels);
  if (classes != shard.classes) {
    throw invalid_shard("declares " + std::to_string(shard.classes) +
                        " classes, but its labels imply " + std::to_string(classes));
  }
  return shard;
}

}  // namespace

std::string encode_shard(const ml::Shard& shard) {
  const auto* floats = std::get_if<std::vector<float>>(&shard.values);
  const std::size_t count =
      std::visit([](const auto& values) { return values.size(); }, shard.values);
  GRADMILL_CHECK(shard.rows >= 1 &&
                 shard.labels.size() == (shard.target_count == 0 ? shard.rows : 0));
  GRADMILL_CHECK(shard.targets.size() == std::size_t{shard.rows} * shard.target_count);
  GRADMILL_CHECK(shard.features >= 1 && shard.features <= kShardFeaturesMax);
  GRADMILL_CHECK(count == std::size_t{shard.rows} * shard.features);
  GRADMILL_CHECK(shard.classes == classes_of(shard.labels));
  GRADMILL_CHECK(shard.weights.empty() || shard.weights.size() == shard.rows);
  GRADMILL_CHECK(shard.blocks.empty() || shard.blocks.size() == shard.rows);

  Header header;
  header.version = shard.target_count == 0 ? kVersion : kRegressionVersion;
  header.rows = shard.rows;
  header.features = shard.features;
  header.classes = shard.classes;
  header.element = floats != nullptr ? kElementFloat : kElementByte;
  header.target_count = shard.target_count;
  header.flags = static_cast<std::uint16_t>((shard.weights.empty() ? 0 : kHasWeights) |
                                            (shard.blocks.empty() ? 0 : kHasBlocks));
  std::string bytes;
  bytes.reserve(kHeaderBytes + count * (floats != nullptr ? sizeof(float) : 1) +
                shard.rows *
                    (header.target_bytes() + header.weight_bytes() + header.block_bytes()));
  bytes += kShardMagic;
  std::array<char, sizeof header> numbers{};
  std::memcpy(numbers.data(), &header, sizeof header);
  bytes.append(numbers.data(), numbers.size());
  std::visit([&](const auto& values) { append(bytes, values); }, shard.values);
  append(bytes, shard.labels);
  append(bytes, shard.targets);
  append(bytes, shard.weights);
  append(bytes, shard.blocks);
  return bytes;
}

ShardView view_shard(std::string_view bytes) {
  const Header header = checked_header(bytes);
  const std::string_view blocks = bytes.substr(bytes.size() - header.rows * header.block_bytes());
  bytes.remove_suffix(blocks.size());
  const std::string_view weights = bytes.substr(bytes.size() - header.rows * header.weight_bytes());
  bytes.remove_suffix(weights.size());
  const std::size_t end = bytes.size() - header.rows * header.target_bytes();
  const std::string_view target_data = bytes.substr(end);
  return {.rows = header.rows,
          .features = header.features,
          .classes = header.classes,
          .target_count = header.target_count,
          .has_floats = header.element == kElementFloat,
          .values = bytes.substr(kHeaderBytes, end - kHeaderBytes),
          .labels = header.target_count == 0 ? target_data : std::string_view{},
          .targets = header.target_count == 0 ? std::string_view{} : target_data,
          .weights = weights,
          .blocks = blocks};
}

ml::Shard decode_rows(const ShardView& shard,
                      std::uint32_t first,
                      std::uint32_t count,
                      std::uint32_t stride) {
  GRADMILL_CHECK(count == 0 || first + std::uint64_t{count - 1} * stride < shard.rows);
  ml::Shard rows;
  rows.rows = count;
  rows.features = shard.features;
  rows.classes = shard.classes;
  rows.target_count = shard.target_count;
  if (shard.has_floats) {
    rows.values = gather<float>(shard.values, shard.features, first, count, stride);
  } else {
    rows.values = gather<std::uint8_t>(shard.values, shard.features, first, count, stride);
  }
  if (shard.target_count == 0) {
    rows.labels = gather<std::uint16_t>(shard.labels, 1, first, count, stride);
  } else {
    rows.targets = gather<double>(shard.targets, shard.target_count, first, count, stride);
  }
  if (!shard.weights.empty()) {
    rows.weights = gather<float>(shard.weights, 1, first, count, stride);
  }
  return rows;
}

ml::Shard decode_shard(std::string_view bytes) {
  ml::Shard shard = without_features(bytes);
  ShardView view = view_shard(bytes);
  const std::size_t count = std::size_t{shard.rows} * shard.features;
  if (view.has_floats) {
    shard.values = take<float>(view.values, count);
  } else {
    shard.values = take<std::uint8_t>(view.values, count);
  }
  return shard;
}

ml::BorrowedShard borrow_shard(std::string_view bytes) {
  const ml::Shard shard = without_features(bytes);
  const ShardView view = view_shard(bytes);
  if (!view.has_floats) {
    return {shard, reinterpret_cast<const std::uint8_t*>(view.values.data())};
  }
  GRADMILL_CHECK(reinterpret_cast<std::uintptr_t>(view.values.data()) % alignof(float) == 0);
  return {shard, reinterpret_cast<const float*>(view.values.data())};
}

ShardView slice_shard(ShardView shard, std::size_t first, std::size_t count) {
  for (const auto section : kShardSections) {
    const std::size_t width = (shard.*section).size() / shard.rows;
    shard.*section = (shard.*section).substr(first * width, count * width);
  }
  shard.rows = static_cast<std::uint32_t>(count);
  return shard;
}

void concatenate_shards(std::span<const ShardView> parts,
                        const std::function<void(std::string_view)>& write) {
  constexpr std::size_t kPortionBytes = std::size_t{256} << 10U;
  const ShardView& first = parts.front();
  Header header = {.version = first.target_count == 0 ? kVersion : kRegressionVersion,
                   .features = first.features,
                   .element = first.has_floats ? kElementFloat : kElementByte,
                   .target_count = first.target_count};
  for (const ShardView& part : parts) {
    header.rows += part.rows;
    header.classes = std::max(header.classes, part.classes);
    header.flags |= static_cast<std::uint16_t>((part.weights.empty() ? 0 : kHasWeights) |
                                               (part.blocks.empty() ? 0 : kHasBlocks));
  }
  std::string portion(kShardMagic);
  portion.append(reinterpret_cast<const char*>(&header), sizeof header);
  for (const auto section : kShardSections) {
    for (const ShardView& part : parts) {
      if (portion.size() >= kPortionBytes) {
        write(portion);
        portion.clear();
      }
      portion += part.*section;
    }
  }
  write(portion);
}

}  // namespace gradmill::formats
