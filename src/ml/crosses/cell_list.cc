#include "ml/crosses/cell_list.h"

#include "base/binary_codec.h"

namespace gradmill::ml {

void CellListWriter::write(std::uint64_t number) {
  for (; number >= 128; number >>= 7U) {
    bytes_ += static_cast<char>(number | 128U);
  }
  bytes_ += static_cast<char>(number);
}

void CellListWriter::add(std::uint64_t cell, std::span<const StratumSums> strata) {
  write(cell - previous_);
  previous_ = cell;
  write(strata.size());
  for (const auto& [stratum, sums] : strata) {
    write(stratum);
    write(sums.rows);
    if (has_weights_) {
      write(sums.weight);
    }
    for (const std::uint64_t sum : std::span(sums.labels).first(columns_)) {
      write((sum << 1U) ^ (0 - (sum >> 63U)));
    }
  }
}

inline std::uint64_t CellListReader::read() {
  std::uint64_t number = 0;
  for (unsigned shift = 0;; shift += 7) {
    BinaryReader::require(!rest_.empty() && shift < 64);
    const auto byte = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    number |= std::uint64_t{byte & 127U} << shift;
    if (byte < 128) {
      return number;
    }
  }
}

bool CellListReader::next() {
  if (rest_.empty()) {
    return false;
  }
  const std::uint64_t distance = read();
  BinaryReader::require(distance < kCellNumbersMax - cell_ && (distance > 0 || count_ == 0));
  cell_ += distance;
  count_ = read();
  BinaryReader::require(count_ > 0 && count_ <= kStrataMax);
  strata_.resize(std::max(strata_.size(), count_));
  for (auto& [stratum, sums] : std::span(strata_).first(count_)) {
    stratum = static_cast<std::uint32_t>(read() % kStrataMax);
    sums.rows = read();
    sums.weight = has_weights_ ? read() : sums.rows;
    for (std::uint64_t& sum : std::span(sums.labels).first(columns_)) {
      const std::uint64_t zigzag = read();
      sum = (zigzag >> 1U) ^ (0 - (zigzag & 1U));
    }
  }
  return true;
}

}  // namespace gradmill::ml
