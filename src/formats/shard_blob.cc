#include "formats/shard_blob.h"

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

static_assert(std::endian::native == std::endian::little, "numbers are copied as they lie");

constexpr std::uint32_t kVersion = 1;
constexpr std::uint32_t kVersionOfAmounts = 2;
constexpr std::uint16_t kElementByte = 0;
constexpr std::uint16_t kElementFloat = 1;

/// The numbers after the magic, in file order.
struct Header {
  std::uint32_t version = kVersion;
  std::uint32_t rows = 0;
  std::uint32_t features = 0;
  std::uint32_t classes = 0;
  std::uint16_t element = 0;
  std::uint16_t weighted = 0;
  std::uint32_t amounts = 0;

  /// Of the labels or targets of a row.
  [[nodiscard]] std::uint64_t truth_bytes() const {
    return amounts == 0 ? sizeof(std::uint16_t) : amounts * sizeof(double);
  }
};
constexpr std::size_t kHeaderBytes = 32;
static_assert(kShardMagic.size() + sizeof(Header) == kHeaderBytes);

Error bad(const std::string& why) { return invalid_input("shard blob: " + why); }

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
    return;  // There is nothing to copy from.
  }
  const std::size_t offset = bytes.size();
  bytes.resize(offset + values.size() * sizeof(T));
  std::memcpy(bytes.data() + offset, values.data(), values.size() * sizeof(T));
}

/// Cuts `count` values off the front of `bytes`, which must hold them.
template <typename T>
std::vector<T> take(std::string_view& bytes, std::size_t count) {
  std::vector<T> values(count);
  std::memcpy(values.data(), bytes.data(), count * sizeof(T));
  bytes.remove_prefix(count * sizeof(T));
  return values;
}

/// `count` rows of `width` values, from row `first` on and `apart` from one to the next.
template <typename T>
std::vector<T> gather(std::string_view bytes,
                      std::size_t width,
                      std::size_t first,
                      std::size_t count,
                      std::size_t apart) {
  std::vector<T> values(count * width);
  for (std::size_t n = 0; n < count; ++n) {
    std::memcpy(
        &values[n * width], &bytes[(first + n * apart) * width * sizeof(T)], width * sizeof(T));
  }
  return values;
}

/// The header of `bytes`, once it and the size of `bytes` agree.
Header checked_header(std::string_view bytes) {
  if (bytes.size() < kHeaderBytes) {
    throw bad("has " + std::to_string(bytes.size()) + " bytes; the header alone has " +
              std::to_string(kHeaderBytes));
  }
  if (!bytes.starts_with(kShardMagic)) {
    throw bad("does not start with GMSHARD1");
  }
  Header header;
  std::memcpy(&header, bytes.data() + kShardMagic.size(), sizeof header);
  if (header.version != (header.amounts == 0 ? kVersion : kVersionOfAmounts)) {
    throw bad("has version " + std::to_string(header.version) + " and " +
              std::to_string(header.amounts) + " amounts, which is not known");
  }
  if (header.rows == 0) {
    throw bad("has no rows");
  }
  if (header.features == 0 || header.features > ml::kUnitsMax) {
    throw bad("has " + std::to_string(header.features) + " features; 1 to " +
              std::to_string(ml::kUnitsMax) + " are allowed");
  }
  if (header.amounts > ml::kUnitsMax) {
    throw bad("has " + std::to_string(header.amounts) + " amounts; at most " +
              std::to_string(ml::kUnitsMax) + " are allowed");
  }
  if ((header.classes == 0) != (header.amounts > 0) || header.classes > kClassesMax) {
    throw bad("has " + std::to_string(header.classes) + " classes; 1 to " +
              std::to_string(kClassesMax) + " are allowed, and none beside amounts");
  }
  if (header.element > kElementFloat || header.weighted > 1) {
    throw bad("has an unknown element type");
  }
  // Rows fit in 32 bits and a row in 20, so this cannot overflow.
  const std::uint64_t row_bytes =
      std::uint64_t{header.features} * (header.element == kElementByte ? 1 : sizeof(float)) +
      header.truth_bytes() + header.weighted * sizeof(float);
  const std::uint64_t expected = kHeaderBytes + header.rows * row_bytes;
  if (bytes.size() != expected) {
    throw bad("has " + std::to_string(bytes.size()) + " bytes; its header asks for " +
              std::to_string(expected));
  }
  return header;
}

/// Checks all of a blob, and decodes all but its features.
ml::Shard without_features(std::string_view bytes) {
  const Header header = checked_header(bytes);
  bytes.remove_prefix(kHeaderBytes);
  ml::Shard shard;
  shard.rows = header.rows;
  shard.features = header.features;
  shard.classes = header.classes;
  shard.amounts = header.amounts;
  if (header.weighted != 0) {
    std::string_view last = bytes.substr(bytes.size() - shard.rows * sizeof(float));
    shard.weights = take<float>(last, shard.rows);
    if (!all_finite(shard.weights) ||
        *std::min_element(shard.weights.begin(), shard.weights.end()) <= 0) {
      throw bad("has a weight that is not finite and above 0");
    }
  }
  const std::size_t count = std::size_t{shard.rows} * shard.features;
  const bool has_floats = header.element == kElementFloat;
  for (std::size_t n = 0; has_floats && n < count; ++n) {
    float feature = 0;
    std::memcpy(&feature, bytes.data() + n * sizeof feature, sizeof feature);
    if (!std::isfinite(feature)) {
      throw bad("has a feature that is not finite");
    }
  }
  bytes.remove_prefix(count * (has_floats ? sizeof(float) : 1));
  if (shard.amounts > 0) {
    shard.targets = take<double>(bytes, std::size_t{shard.rows} * shard.amounts);
    if (!all_finite(shard.targets)) {
      throw bad("has a target that is not finite");
    }
    return shard;
  }
  shard.labels = take<std::uint16_t>(bytes, shard.rows);
  const std::uint32_t classes = classes_of(shard.labels);
  if (classes != shard.classes) {
    throw bad("says " + std::to_string(shard.classes) + " classes; its labels make " +
              std::to_string(classes));
  }
  return shard;
}

}  // namespace

std::string encode_shard(const ml::Shard& shard) {
  const auto* floats = std::get_if<std::vector<float>>(&shard.values);
  const std::size_t count =
      std::visit([](const auto& values) { return values.size(); }, shard.values);
  GRADMILL_CHECK(shard.rows >= 1 && shard.labels.size() == (shard.amounts == 0 ? shard.rows : 0));
  GRADMILL_CHECK(shard.targets.size() == std::size_t{shard.rows} * shard.amounts);
  GRADMILL_CHECK(shard.features >= 1 && shard.features <= ml::kUnitsMax);
  GRADMILL_CHECK(count == std::size_t{shard.rows} * shard.features);
  GRADMILL_CHECK(shard.classes == classes_of(shard.labels));
  GRADMILL_CHECK(shard.weights.empty() || shard.weights.size() == shard.rows);

  Header header;
  header.version = shard.amounts == 0 ? kVersion : kVersionOfAmounts;
  header.rows = shard.rows;
  header.features = shard.features;
  header.classes = shard.classes;
  header.element = floats != nullptr ? kElementFloat : kElementByte;
  header.amounts = shard.amounts;
  header.weighted = shard.weights.empty() ? 0 : 1;
  std::string bytes;
  bytes.reserve(kHeaderBytes + count * (floats != nullptr ? sizeof(float) : 1) +
                shard.rows * header.truth_bytes() + shard.weights.size() * sizeof(float));
  bytes += kShardMagic;
  std::array<char, sizeof header> numbers{};
  std::memcpy(numbers.data(), &header, sizeof header);
  bytes.append(numbers.data(), numbers.size());
  std::visit([&](const auto& values) { append(bytes, values); }, shard.values);
  append(bytes, shard.labels);
  append(bytes, shard.targets);
  append(bytes, shard.weights);
  return bytes;
}

ShardView view_shard(std::string_view bytes) {
  const Header header = checked_header(bytes);
  bytes.remove_suffix(sizeof(float) * header.weighted * header.rows);
  const std::size_t end = bytes.size() - header.rows * header.truth_bytes();
  const std::string_view truth = bytes.substr(end);
  return {.rows = header.rows,
          .features = header.features,
          .classes = header.classes,
          .amounts = header.amounts,
          .has_floats = header.element == kElementFloat,
          .values = bytes.substr(kHeaderBytes, end - kHeaderBytes),
          .labels = header.amounts == 0 ? truth : std::string_view{},
          .targets = header.amounts == 0 ? std::string_view{} : truth};
}

ml::Shard decode_rows(const ShardView& shard,
                      std::uint32_t first,
                      std::uint32_t count,
                      std::uint32_t apart) {
  GRADMILL_CHECK(count == 0 || first + std::uint64_t{count - 1} * apart < shard.rows);
  ml::Shard rows;
  rows.rows = count;
  rows.features = shard.features;
  rows.classes = shard.classes;
  rows.amounts = shard.amounts;
  if (shard.has_floats) {
    rows.values = gather<float>(shard.values, shard.features, first, count, apart);
  } else {
    rows.values = gather<std::uint8_t>(shard.values, shard.features, first, count, apart);
  }
  if (shard.amounts == 0) {
    rows.labels = gather<std::uint16_t>(shard.labels, 1, first, count, apart);
  } else {
    rows.targets = gather<double>(shard.targets, shard.amounts, first, count, apart);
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

}  // namespace gradmill::formats
