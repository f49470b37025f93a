#include "ml/crosses/cross_tables.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "base/json_codec.h"
#include "ml/parameter_bytes.h"
#include "ml/topology.h"

namespace gradmill::ml {
namespace {

constexpr const char* kMalformedTables = "its crosses are malformed";

std::string cross_tensor_name(std::size_t table, const char* part) {
  return fmt::format("{}{}.{}", CrossTables::kTensorPrefix, table, part);
}

template <class T>
std::string_view bytes_in(const std::vector<T>& values) {
  return {reinterpret_cast<const char*>(values.data()), values.size() * sizeof(T)};
}

/// Replaces each of `wanted` by its row in `table`. The binary searches advance together, so that
/// their cache misses overlap.
void find_table_rows(const CrossTable& table, std::span<std::uint64_t> wanted) {
  const std::vector<std::int64_t>& cells = table.cells;
  std::array<std::size_t, 16> first{};
  for (; !wanted.empty(); wanted = wanted.subspan(std::min(first.size(), wanted.size()))) {
    const std::size_t rows = std::min(first.size(), wanted.size());
    first.fill(0);
    for (std::size_t count = cells.size(); count > 1; count -= count / 2) {
      for (std::size_t n = 0; n < rows; ++n) {
        const bool is_later = cells[first[n] + count / 2] <= static_cast<std::int64_t>(wanted[n]);
        first[n] += static_cast<std::size_t>(is_later) * (count / 2);
      }
    }
    for (std::size_t n = 0; n < rows; ++n) {
      const bool is_found = !cells.empty() && std::cmp_equal(cells[first[n]], wanted[n]);
      wanted[n] = is_found ? first[n] + 1 : 0;
    }
  }
}

}  // namespace

void CrossTables::look_up(const float* rows,
                          std::size_t count,
                          std::size_t row_width,
                          float* result) const {
  std::vector<std::uint64_t> found(count);
  for (const CrossTable& table : tables) {
    for (std::size_t row = 0; row < count; ++row) {
      found[row] = cell_of(table.keys, rows + row * row_width);
    }
    find_table_rows(table, found);
    for (std::size_t row = 0; row < count; ++row) {
      std::copy_n(&table.values[found[row] * width], width, result + row * inputs());
    }
    result += width;
  }
}

std::vector<Tensor> CrossTables::tensors() const {
  std::vector<Tensor> all;
  for (std::size_t n = 0; n < tables.size(); ++n) {
    const auto& [keys, cells, values] = tables[n];
    all.push_back(
        {cross_tensor_name(n, "cells"), TensorType::kInt64, {cells.size()}, bytes_in(cells)});
    all.push_back({cross_tensor_name(n, "values"),
                   TensorType::kFloat,
                   {cells.size() + 1, width},
                   bytes_in(values)});
  }
  return all;
}

nlohmann::json write_json(const CrossKey& key) {
  return {{"kind", JsonMapping::write(key.kind)},
          {"position", key.position},
          {"levels", key.levels},
          {"thresholds", key.thresholds}};
}

void read_json(const nlohmann::json& source, CrossKey& key) {
  JsonMapping::read(source.at("kind"), key.kind);
  JsonMapping::read(source.at("position"), key.position);
  JsonMapping::read(source.at("levels"), key.levels);
  for (const double threshold : source.at("thresholds").get<std::vector<double>>()) {
    require_input(std::abs(threshold) <= std::numeric_limits<float>::max(), kMalformedTables);
    key.thresholds.push_back(static_cast<float>(threshold));
  }
}

std::string CrossTables::text() const {
  std::vector<std::vector<CrossKey>> keys;
  std::ranges::transform(tables, std::back_inserter(keys), &CrossTable::keys);
  return encode_json(keys);
}

CrossTables CrossTables::load(std::string_view text,
                              std::span<const Tensor> tensors,
                              std::uint32_t row_width) {
  std::map<std::string_view, const Tensor*> by_name;
  for (const Tensor& tensor : tensors) {
    by_name[tensor.name] = &tensor;
  }
  const auto find = [&](const std::string& name, TensorType type, std::size_t rank) {
    const auto found = by_name.find(name);
    require_input(found != by_name.end() && found->second->type == type &&
                      found->second->shape.size() == rank,
                  kMalformedTables);
    return found->second;
  };
  CrossTables loaded;
  for (std::vector<CrossKey>& keys : decode_json<std::vector<std::vector<CrossKey>>>(text)) {
    check_keys(keys, row_width);
    const std::size_t n = loaded.tables.size();
    const Tensor* const cells = find(cross_tensor_name(n, "cells"), TensorType::kInt64, 1);
    const Tensor* const values = find(cross_tensor_name(n, "values"), TensorType::kFloat, 2);
    const std::uint64_t width = values->shape[1];
    require_input(values->shape[0] == cells->shape[0] + 1 && width > 0 &&
                      width <= kUnitsMax / (n + 1) && (n == 0 || width == loaded.width),
                  kMalformedTables);
    loaded.width = static_cast<std::uint32_t>(width);
    loaded.tables.push_back({std::move(keys),
                             parameters_from<std::int64_t>(cells->data),
                             parameters_from<float>(values->data)});
    const std::vector<std::int64_t>& numbers = loaded.tables.back().cells;
    require_input(std::ranges::adjacent_find(numbers, std::greater_equal()) == numbers.end(),
                  kMalformedTables);
  }
  require_input(!tensors.empty() && tensors.size() == 2 * loaded.tables.size(), kMalformedTables);
  return loaded;
}

}  // namespace gradmill::ml
