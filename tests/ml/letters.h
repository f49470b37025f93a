// A minimal reader of the letters dataset, so that kernel tests need not link the table parser.
#pragma once

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "ml/shard.h"

namespace gradmill::ml {

/// Reads a file from data/letters. Each row has 16 comma-separated integers and a label.
inline Shard read_letters(const std::string& path) {
  Shard shard;
  shard.features = 16;
  shard.classes = 26;
  auto& values = std::get<std::vector<std::uint8_t>>(shard.values);
  std::ifstream file(path);
  for (int number = 0; file >> number;) {
    if (file.get() == ',') {
      values.push_back(static_cast<std::uint8_t>(number));
    } else {
      shard.labels.push_back(static_cast<std::uint16_t>(number));
    }
  }
  shard.rows = static_cast<std::uint32_t>(shard.labels.size());
  if (shard.rows == 0 || values.size() != std::size_t{shard.rows} * shard.features) {
    throw std::runtime_error("cannot read " + path);
  }
  return shard;
}

}  // namespace gradmill::ml
