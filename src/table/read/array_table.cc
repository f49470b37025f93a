#include "table/read/array_table.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/idx_array.h"
#include "base/formats/npy_array.h"
#include "base/formats/text.h"
#include "base/formats/zip_archive.h"
#include "table/read/array_columns.h"
#include "table/read/source/names.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

constexpr std::string_view kNpyEnding = ".npy";

/// Conventional names of the feature and label arrays, in lower case and in order of preference.
constexpr auto kArrayPairs = std::to_array<std::array<std::string_view, 2>>({
    {"x", "y"},
    {"x_train", "y_train"},
    {"train_x", "train_y"},
    {"train_images", "train_labels"},
    {"data", "target"},
    {"data", "labels"},
    {"features", "labels"},
    {"images", "labels"},
    {"x_test", "y_test"},
    {"arr_0", "arr_1"},
});

/// Detects .npz by the name of the first entry, because spreadsheets are zip archives too.
bool is_npz_file(std::string_view start) {
  constexpr std::size_t kLengthAt = 26;
  constexpr std::size_t kNameAt = 30;
  return start.starts_with("PK\x03\x04") && start.size() > kNameAt &&
         start.substr(kNameAt, static_cast<unsigned char>(start[kLengthAt])).ends_with(kNpyEnding);
}

formats::NpyArray parse_array(std::string bytes, const std::string& what) {
  if (formats::has_idx_magic(bytes)) {
    return formats::parse_idx(std::move(bytes), what);
  }
  return formats::parse_npy(std::move(bytes), what);
}

std::vector<Column> read_array(const ChunkSource& next, const std::string& what) {
  std::string start;
  next(start);  // The first chunk always contains the whole header.
  return columns_of_array(parse_array(std::move(start), what), next, what);
}

std::vector<Column> read_array(ByteInput& input) {
  return read_array([&](std::string& to) { return input.read(to); }, input.name());
}

/// Returns each row's class index if `columns` are one-hot encoded, or nullopt otherwise.
std::optional<Cells> one_hot_classes(const std::vector<Column>& columns) {
  std::vector<Cell> classes(columns.front().cells.size());
  for (std::size_t n = 0; n < columns.size(); ++n) {
    for (std::size_t row = 0; row < classes.size(); ++row) {
      const Cell cell = columns[n].cells[row];
      if (cell == Cell::of_number(1) && classes[row].is_missing()) {
        classes[row] = Cell::of_number(static_cast<double>(n));
      } else if (cell != Cell::of_number(0)) {
        return std::nullopt;
      }
    }
  }
  const bool is_whole = std::count(classes.begin(), classes.end(), Cell()) == 0;
  return is_whole ? std::optional(Cells(classes)) : std::nullopt;
}

void append_labels(Table& table, std::vector<Column> labels, const std::string& what) {
  const std::size_t rows = labels.front().cells.size();
  if (rows != table.rows()) {
    throw invalid_input(fmt::format("{} has {} labels for {} rows", what, rows, table.rows()));
  }
  if (auto classes = labels.size() > 1 ? one_hot_classes(labels) : std::nullopt) {
    labels = {Column()};
    labels.front().cells = std::move(*classes);
  }
  std::string names;
  for (Column& label : labels) {
    label.name = std::to_string(table.columns.size() + 1);
    names += (names.empty() ? "" : ",") + label.name;
    table.columns.push_back(std::move(label));
  }
  table.notes.push_back(
      {.code = "labels_appended",
       .message =
           what + (labels.size() == 1 ? " was appended as the last column"
                                      : " was appended as the last " + columns_text(labels.size())),
       .remedy = labels.size() == 1 ? Remedy()
                                    : Remedy{"label", names, "use {} to predict all of them"}});
}

/// Selects the arrays of an .npz file that form a table.
class NpzReader {
 public:
  NpzReader(const Descriptor& archive, const std::string& file)
      : file_(file), zip_(archive, kColumnsMax, file + ":") {
    for (const auto& entry : zip_.entries()) {
      names_.push_back(entry.name.substr(0, entry.name.rfind(kNpyEnding)));
    }
  }

  [[nodiscard]] Table read() const {
    for (const auto& pair : kArrayPairs) {
      const std::optional<std::size_t> x = find(pair[0]);
      const std::optional<std::size_t> y = find(pair[1]);
      if (x && y) {
        return read_pair(*x, *y);
      }
    }
    if (names_.size() == 1) {
      return {.columns = columns(0)};
    }
    if (names_.size() == 2) {
      for (const std::size_t x : {0U, 1U}) {
        if (columns(1 - x).size() == 1 && columns(x).size() > 1) {
          return read_pair(x, 1 - x);
        }
      }
    }
    return read_vectors();
  }

 private:
  [[nodiscard]] std::optional<std::size_t> find(std::string_view name) const {
    for (std::size_t n = 0; n < names_.size(); ++n) {
      if (to_lower_ascii(names_[n]) == name) {
        return n;
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] std::string what(std::size_t n) const {
    return file_ + ": " + formats::in_quotes(names_[n]);
  }

  [[nodiscard]] std::vector<Column> columns(std::size_t n) const {
    return read_array(zip_.chunk_reader(n), what(n));
  }

  [[nodiscard]] Table read_pair(std::size_t x, std::size_t y) const {
    Table table = {.columns = columns(x)};
    if (table.columns.size() == 1 && names_.size() > 2 && to_lower_ascii(names_[x]) == "x") {
      return read_vectors();  // Here x and y are coordinates.
    }
    if (names_.size() > 2) {
      table.notes.push_back({.code = "arrays_selected",
                             .message = fmt::format("{} and {} were selected from {} arrays",
                                                    what(x),
                                                    formats::in_quotes(names_[y]),
                                                    names_.size())});
    }
    append_labels(table, columns(y), what(y));
    return table;
  }

  [[nodiscard]] Table read_vectors() const {
    Table table;
    for (std::size_t n = 0; n < names_.size(); ++n) {
      std::vector<Column> array = columns(n);
      if (array.size() > 1 || (n > 0 && array.front().cells.size() != table.rows())) {
        throw invalid_input(what(n) +
                            " cannot be combined with the other arrays into a table; save the "
                            "data with numpy.savez(file, X=features, y=labels)");
      }
      table.columns.push_back(std::move(array.front()));
    }
    set_names(table, names_);
    return table;
  }

  std::string file_;
  formats::ZipReader zip_;
  std::vector<std::string> names_;
};

bool replace_last(std::string& text, std::string_view from, std::string_view to) {
  const std::size_t at = text.rfind(from);
  if (at != std::string::npos) {
    text.replace(at, from.size(), to);
  }
  return at != std::string::npos;
}

}  // namespace

bool is_array_file(std::string_view start) {
  return start.starts_with("\x93NUMPY") || is_npz_file(start) || formats::has_idx_magic(start);
}

std::vector<std::string> label_file_paths(const std::string& path) {
  std::filesystem::path file = path;
  std::string name = file.extension() == ".gz" ? file.stem() : file.filename();
  const std::string start = to_lower_ascii(name.substr(0, 2));
  if (replace_last(name, "images", "labels")) {
    replace_last(name, "idx3", "idx1");
  } else if (start == "x." || start == "x_") {
    name.front() = 'y';
  } else {
    return {};
  }
  file.replace_filename(name);
  return {file.string(), file.string() + ".gz"};
}

std::optional<std::string> find_label_file(const std::string& path, const FileSystem& file_system) {
  for (const std::string& file : label_file_paths(path)) {
    if (file_system.is_regular_file(file)) {
      return file;
    }
  }
  return std::nullopt;
}

Error missing_label_file(const std::string& name) {
  return invalid_input(name +
                       ": no label file found; put it in the same directory with a matching name, "
                       "such as train-labels-idx1-ubyte for train-images-idx3-ubyte");
}

Table read_array_table(ByteInput& input,
                       const std::string& path,
                       bool needs_labels,
                       const FileSystem& file_system) {
  if (is_npz_file(input.start())) {
    return NpzReader(input.as_file(), input.name()).read();
  }
  const bool is_idx = formats::has_idx_magic(input.start());
  Table table = {.columns = read_array(input)};
  if (const std::optional<std::string> file = find_label_file(path, file_system)) {
    ByteInput labels = file_system.open(*file);
    append_labels(table, read_array(labels), labels.name());
  } else if (is_idx && table.columns.size() == 1) {
    throw invalid_input(input.name() + ": contains only labels; pass the image file instead");
  } else if (is_idx && needs_labels) {
    throw missing_label_file(input.name());
  }
  return table;
}

}  // namespace gradmill::table
