// The binary format in which a data shard is stored and transferred, identified by its SHA-256.
//
// All numbers are little-endian. A blob consists of:
//   - the 8 bytes "GMSHARD1";
//   - u32 version (1 for classification, 2 for regression), u32 rows, u32 features, u32 classes,
//     u16 feature type (0 for u8, 1 for f32), u16 flags, u32 regression targets;
//   - the row-major feature matrix [rows, features];
//   - u16 class labels [rows], or f64 regression targets [rows, targets];
//   - f32 sample weights [rows], if bit 0 of the flags is set;
//   - u8 validation blocks [rows], if bit 1 is set.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "ml/shard.h"

namespace gradmill::formats {

/// The magic string at the start of every serialised data shard.
inline constexpr std::string_view kShardMagic = "GMSHARD1";

/// Largest number of classes a shard or a job may have.
inline constexpr std::uint32_t kClassesMax = 65'536;

/// Serialises `shard`. Aborts if its dimensions or class count do not match its data.
[[nodiscard]] std::string encode_shard(const ml::Shard& shard);

/// A non-owning view of the sections of a serialised shard.
struct ShardView {
  std::uint32_t rows = 0;
  std::uint32_t features = 0;
  std::uint32_t classes = 0;
  std::uint32_t target_count = 0;
  bool has_floats = false;
  std::string_view values;     ///< Row-major features: float if `has_floats`, otherwise uint8.
  std::string_view labels;     ///< One uint16 class label per row; empty for regression.
  std::string_view targets;    ///< Row-major regression targets (double); empty for classification.
  std::string_view weights{};  ///< One float per row, or empty.
  std::string_view blocks{};   ///< One byte per row, or empty; see ml::Shard::blocks.
};

/// Locates the sections of a shard blob without copying or validating their values. Throws
/// Error(kInvalidInput) if the header is invalid or does not match the blob's size.
[[nodiscard]] ShardView view_shard(std::string_view bytes);

/// Copies `count` rows from an already validated shard, starting at row `first` and stepping by
/// `stride`. Blocks are omitted. Aborts if a row is out of range.
[[nodiscard]] ml::Shard decode_rows(const ShardView& shard,
                                    std::uint32_t first,
                                    std::uint32_t count,
                                    std::uint32_t stride = 1);

/// Parses and validates a shard blob. Sizes are checked before memory is allocated.
///
/// Throws Error(kInvalidInput) if a size is inconsistent or too large, the class count is not the
/// largest label plus one, a value is not finite, or a sample weight is not positive.
[[nodiscard]] ml::Shard decode_shard(std::string_view bytes);

/// Parses a shard blob like decode_shard(), but without copying the features. `bytes` must outlive
/// the result and be aligned for float.
[[nodiscard]] ml::BorrowedShard borrow_shard(std::string_view bytes);

/// Returns a view of `count` consecutive rows of a shard. It keeps the shard's class count.
[[nodiscard]] ShardView slice_shard(ShardView shard, std::size_t first, std::size_t count);

/// Serialises the rows of all `parts` as one shard, and passes it to `write` in small portions. The
/// parts must have the same columns, and at least one row in total.
void concatenate_shards(std::span<const ShardView> parts,
                        const std::function<void(std::string_view)>& write);

}  // namespace gradmill::formats
