#include "client/report/file_tables.h"

#include <ostream>

#include <nlohmann/json.hpp>

#include "base/plain_text.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/table.h"
#include "protocol/file_name.h"
#include "wire/json.h"

namespace gradmill::client {
namespace {

std::string file_size_text(std::int64_t bytes) {
  return bytes_text(static_cast<std::uint64_t>(bytes));
}

std::int64_t total_file_bytes(const std::vector<wire::FileInfo>& files) {
  std::int64_t bytes = 0;
  for (const wire::FileInfo& file : files) {
    bytes += file.bytes;
  }
  return bytes;
}

nlohmann::ordered_json file_list_json(const std::vector<wire::FileInfo>& files) {
  nlohmann::ordered_json json = {{"files", nlohmann::ordered_json::array()},
                                 {"count", files.size()},
                                 {"bytes", total_file_bytes(files)}};
  for (const wire::FileInfo& file : files) {
    json["files"].push_back(wire::to_json(file));
  }
  return json;
}

}  // namespace

void write_file_list(std::ostream& to,
                     const std::vector<wire::FileInfo>& files,
                     const std::string& noun,
                     Format format) {
  if (format == Format::kJson) {
    return write_json(to, file_list_json(files));
  }
  Table table = {
      {"NAME"}, {"VERSION", Table::Align::kRight}, {"SIZE", Table::Align::kRight}, {"CREATED"}};
  for (const wire::FileInfo& file : files) {
    table.add({file.name,
               std::to_string(file.version),
               file_size_text(file.bytes),
               local_time_text(file.created)});
  }
  table.write(to);
  to << count_with_noun(std::ssize(files), noun) << ", " << file_size_text(total_file_bytes(files))
     << '\n';
}

void write_transfer(std::ostream& to,
                    const std::vector<wire::FileInfo>& files,
                    const std::vector<std::string>& paths,
                    const std::string& outcome,
                    Format format) {
  if (format == Format::kJson) {
    nlohmann::ordered_json json = file_list_json(files);
    for (std::size_t n = 0; n < paths.size(); ++n) {
      json["files"][n]["path"] = paths[n];
    }
    return write_json(to, json);
  }
  const std::string subject = files.size() == 1 ? FileRef{files[0].name, files[0].version}.text()
                                                : count_with_noun(std::ssize(files), "file");
  to << plain_line(subject + ": " + file_size_text(total_file_bytes(files)) + ' ' + outcome)
     << '\n';
}

void write_deleted_files(std::ostream& to,
                         const wire::DeleteFilesResponse& deleted,
                         Format format) {
  if (format == Format::kJson) {
    return write_json(to, wire::to_json(deleted));
  }
  to << "deleted " << count_with_noun(deleted.versions, "version") << " of "
     << count_with_noun(deleted.files, "file") << " (" << file_size_text(deleted.bytes) << ")\n";
}

void write_file_location(std::ostream& to, const wire::FileLocation& location, Format format) {
  if (format == Format::kJson) {
    return write_json(to, wire::to_json(location));
  }
  Properties properties = {{"file", FileRef{location.file.name, location.file.version}.text()},
                           {"size", file_size_text(location.file.bytes)},
                           {"back end", location.backend},
                           {"location", location.location}};
  if (location.__isset.copies) {
    properties.emplace_back("copies", std::to_string(location.copies));
  }
  write_properties(to, properties);
  if (!location.servers.empty()) {
    Table table = {{"SERVER"}, {"SIZE", Table::Align::kRight}};
    for (const wire::FileServer& server : location.servers) {
      table.add({server.address, file_size_text(server.bytes)});
    }
    to << '\n';
    table.write(to);
  }
}

}  // namespace gradmill::client
