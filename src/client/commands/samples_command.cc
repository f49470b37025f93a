#include "client/commands/samples_command.h"

#include <array>
#include <filesystem>
#include <map>
#include <ostream>

#include <nlohmann/json.hpp>

#include "base/durable_file.h"
#include "base/error.h"
#include "client/report/console.h"
#include "client/report/json_output.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"
#include "client/request/store_path.h"
#include "serving/rest/embedded.h"

namespace gradmill::client {
namespace {

void write_samples(const std::filesystem::path& directory) {
  constexpr std::string_view kPrefix = "data/";
  std::map<std::filesystem::path, std::string_view> missing;
  for (const auto& [name, bytes] : rest::embedded_files()) {
    if (!name.starts_with(kPrefix)) {
      continue;
    }
    const std::filesystem::path path = directory / name.substr(kPrefix.size());
    if (std::error_code none; !std::filesystem::exists(path, none)) {
      missing[path] = bytes;
    } else if (std::filesystem::file_size(path, none) != bytes.size() ||
               read_file(path, bytes.size()) != bytes) {
      throw invalid_input(path.string() +
                          " exists and differs from the sample; choose another directory");
    }
  }
  for (const auto& [path, bytes] : missing) {
    std::error_code reported_by_the_write;
    std::filesystem::create_directories(path.parent_path(), reported_by_the_write);
    write_file_durably(path, std::array{bytes});
  }
}

}  // namespace

std::optional<Request> parse_samples(const std::vector<std::string>& words) {
  program::CommandLine line(
      program_name() + " samples",
      "Write the sample data sets, letters and penguins, with their sources and licences.");
  line.optional_positional("<dir>", "directory to write to (default: data)");
  QueryRequest request;
  const std::optional<program::Arguments> given = parse_local_or_common(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  const std::filesystem::path directory = given->given("<dir>") ? given->text("<dir>") : "data";
  require_input(!is_store_path(directory.string()),
                "samples does not accept store:NAME; name a local directory");
  request.execute = [directory](CoordinatorClient&, const Console& console, Format format) {
    write_samples(directory);
    const std::string letters = directory / "letters";
    const std::string penguins = directory / "penguins/penguins.csv";
    if (format == Format::kJson) {
      write_json(console.out, {{"letters", letters}, {"penguins", penguins}});
    } else {
      console.out << letters << '\n' << penguins << '\n' << std::flush;
    }
  };
  return request;
}

}  // namespace gradmill::client
