#include "client/commands/file_commands.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <functional>

#include "client/report/file_tables.h"
#include "client/report/transfer_bar.h"
#include "client/request/common_options.h"
#include "client/request/store_path.h"
#include "client/sdk/files/download.h"
#include "client/sdk/files/upload.h"

namespace gradmill::client {
namespace {

using program::Arguments;
using program::CommandLine;
using Words = std::vector<std::string>;

constexpr const char* kStoredName = "<name>";
constexpr const char* kLocalPath = "<local>";
constexpr const char* kWildcards = "*?[";

Error no_such_file(CoordinatorClient& link, const std::string& name) {
  if (!list_files(link, {.prefix = name + '/'}).empty()) {
    return invalid_input(name + " is a directory; name a file, or use get or rm with --recursive");
  }
  if (!list_files(link, {.glob = name}).empty()) {
    return invalid_input("'" + name + "' is a pattern, but a single file's name is required");
  }
  return {ErrorCode::kNotFound,
          "no stored file matches '" + name + "'; see " + program_name() + " file ls"};
}

bool is_local_directory(const std::string& path) {
  std::error_code failure;
  return std::filesystem::is_directory(path, failure);
}

std::string base_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::vector<std::string> local_paths(const auto& transfers) {
  std::vector<std::string> paths;
  paths.reserve(transfers.size());
  for (const auto& transfer : transfers) {
    paths.push_back(transfer.path);
  }
  return paths;
}

std::vector<FileUpload> select_uploads(const Arguments& given) {
  const std::string& local = given.text(kLocalPath);
  const std::string& target = given.text(kStoredName);
  const std::string name =
      parse_store_destination(std::string_view(target).substr(0, target.find_last_not_of('/') + 1));
  if (!is_local_directory(local)) {
    return {{local, target.ends_with('/') ? name + '/' + base_name(local) : name}};
  }
  if (!given.flag("--recursive")) {
    throw invalid_input(local + " is a directory; add --recursive");
  }
  return directory_uploads(local, name);
}

void file_put(const Arguments& given, CoordinatorClient& link, const Console& console) {
  const std::vector<FileUpload> uploads = select_uploads(given);
  const auto versions = [&] {
    TransferBar bar(console, "uploading");
    return upload_files(link, uploads, std::ref(bar));
  }();
  write_transfer(console.out, versions, local_paths(uploads), "stored", read_format(given));
}

/// Maps version 2 of data/sales.csv to `directory`/sales@2.csv, which keeps the extension usable.
std::vector<FileDownload> version_downloads(const std::vector<wire::FileInfo>& versions,
                                            const std::filesystem::path& directory) {
  std::vector<FileDownload> downloads;
  for (const wire::FileInfo& file : versions) {
    std::string name = base_name(file.name);
    name.insert(std::min(name.find('.', 1), name.size()), '@' + std::to_string(file.version));
    downloads.push_back({{file.name, file.version}, directory / name});
  }
  return downloads;
}

std::vector<FileDownload> select_downloads(const Arguments& given,
                                           const FileRef& file,
                                           CoordinatorClient& link) {
  const std::filesystem::path local = given.text(kLocalPath);
  if (given.given("--last")) {
    if (given.flag("--recursive")) {
      throw_conflict("--last", "--recursive");
    }
    const std::string name = unversioned_name(file, "--last selects the versions");
    return version_downloads(list_file_versions(link, name, given.integer("--last", 1, 1'000'000)),
                             local);
  }
  if (given.flag("--recursive")) {
    const std::string name = unversioned_name(file, "--recursive selects the newest versions");
    if (auto all = directory_downloads(link, {.prefix = name + '/'}, local); !all.empty()) {
      return all;
    }
  }
  // A name may itself contain wildcard characters, so an exact match comes first.
  if (file.version != 0 || !list_file_versions(link, file.name, 1).empty()) {
    const bool is_directory = !local.has_filename() || is_local_directory(local);
    return {{file, is_directory ? local / base_name(file.name) : local}};
  }
  const std::size_t slash = file.name.rfind('/', file.name.find_first_of(kWildcards));
  return directory_downloads(
      link, {.prefix = file.name.substr(0, slash + 1), .glob = file.name}, local);
}

void file_get(const Arguments& given, CoordinatorClient& link, const Console& console) {
  const FileRef file = parse_store_path(given.text(kStoredName));
  if (const std::string& local = given.text(kLocalPath); local == "-" || is_store_path(local)) {
    throw invalid_input("cannot download to '" + local + "'; name a local file or directory");
  }
  const std::vector<FileDownload> downloads = select_downloads(given, file, link);
  if (downloads.empty()) {
    throw no_such_file(link, file.name);
  }
  const auto versions = [&] {
    TransferBar bar(console, "downloading");
    return download_files(link, downloads, std::ref(bar));
  }();
  const std::string& place = downloads.size() == 1 ? downloads[0].path : given.text(kLocalPath);
  write_transfer(
      console.out, versions, local_paths(downloads), "saved to " + place, read_format(given));
}

void file_rm(const Arguments& given, CoordinatorClient& link, const Console& console) {
  const FileRef target = parse_store_path(given.text(kStoredName));
  std::vector<std::string> names = {target.text()};
  if (given.flag("--recursive")) {
    const std::string name = unversioned_name(target, "--recursive deletes all versions");
    for (const wire::FileInfo& file : list_files(link, {.prefix = name + '/'})) {
      names.push_back(file.name);
    }
  }
  const wire::DeleteFilesResponse deleted = delete_files(link, names);
  if (deleted.files == 0) {
    throw no_such_file(link, target.text());
  }
  write_deleted_files(console.out, deleted, read_format(given));
}

void file_ls(const Arguments& given, CoordinatorClient& link, const Console& console) {
  FileFilter filter = {.server = given.text("--server")};
  if (given.given("<glob>")) {
    filter.glob =
        unversioned_name(parse_store_path(given.text("<glob>")), "ls lists the newest versions");
  }
  std::vector<wire::FileInfo> files = list_files(link, filter);
  if (files.empty() && !filter.glob.empty()) {
    files = list_files(link, {.prefix = filter.glob + '/', .server = filter.server});
  }
  write_file_list(console.out, files, "file", read_format(given));
}

void file_versions(const Arguments& given, CoordinatorClient& link, const Console& console) {
  const std::string name =
      unversioned_name(parse_store_path(given.text(kStoredName)), "all versions are listed");
  const std::vector<wire::FileInfo> versions = list_file_versions(link, name);
  if (versions.empty()) {
    throw no_such_file(link, name);
  }
  write_file_list(console.out, versions, "version", read_format(given));
}

void file_where(const Arguments& given, CoordinatorClient& link, const Console& console) {
  const FileRef file = parse_store_path(given.text(kStoredName));
  const wire::FileLocation location = link.call(&Service::locateFile, [&](auto& rpc_request) {
    rpc_request.name = file.name;
    rpc_request.version = file.version;
  });
  write_file_location(console.out, location, read_format(given));
}

using FileAction = void (*)(const Arguments&, CoordinatorClient&, const Console&);

std::optional<Request> parse_file_action(CommandLine& line, const Words& words, FileAction action) {
  QueryRequest request;
  const std::optional<Arguments> given = parse_common(line, words, request);
  if (!given) {
    return std::nullopt;
  }
  request.execute = [=](CoordinatorClient& link, const Console& console, Format) {
    action(*given, link, console);
  };
  return request;
}

std::optional<Request> parse_file_put(const Words& words) {
  CommandLine line(program_name() + " file put", "Upload a file to the store as a new version.");
  line.positional(kLocalPath, "local file or directory")
      .positional(kStoredName, "name in the store; a trailing slash appends the file's own name")
      .flag("--recursive", "upload each file <local>/PATH as <name>/PATH")
      .epilogue("Other commands read the file as store:NAME or store:NAME@VERSION.\n");
  return parse_file_action(line, words, file_put);
}

std::optional<Request> parse_file_get(const Words& words) {
  CommandLine line(program_name() + " file get",
                   "Download stored files, replacing local files of the same name.");
  line.positional(kStoredName, "NAME (the newest version), NAME@VERSION, or a quoted glob")
      .positional(kLocalPath, "local file or directory")
      .flag("--recursive", "download each file <name>/PATH to <local>/PATH")
      .option("--last", "N", std::nullopt, "download the N newest versions into a directory");
  return parse_file_action(line, words, file_get);
}

std::optional<Request> parse_file_rm(const Words& words) {
  CommandLine line(program_name() + " file rm", "Delete a stored file or one of its versions.");
  line.positional(kStoredName, "NAME for all versions, or NAME@VERSION")
      .flag("--recursive", "delete all files in the directory <name>");
  return parse_file_action(line, words, file_rm);
}

std::optional<Request> parse_file_ls(const Words& words) {
  CommandLine line(program_name() + " file ls", "List the newest version of each stored file.");
  line.optional_positional("<glob>", "a directory, or a quoted pattern; * also matches slashes")
      .option("--server", "ADDRESS", "", "list only files on this storage server; see file where");
  return parse_file_action(line, words, file_ls);
}

std::optional<Request> parse_file_versions(const Words& words) {
  CommandLine line(program_name() + " file versions", "List a file's versions, newest first.");
  line.positional(kStoredName, "name in the store");
  return parse_file_action(line, words, file_versions);
}

std::optional<Request> parse_file_where(const Words& words) {
  CommandLine line(program_name() + " file where",
                   "Show the storage servers, bucket or directory that hold a file.");
  line.positional(kStoredName, "NAME (the newest version) or NAME@VERSION");
  return parse_file_action(line, words, file_where);
}

}  // namespace

std::span<const Command> file_subcommands() {
  static const std::array<Command, 6> commands = {{
      {"ls", "list", "ls [GLOB]", "List stored files", parse_file_ls},
      {"versions", "", "versions NAME", "List a file's versions", parse_file_versions},
      {"where", "", "where NAME[@V]", "Show which servers hold a file", parse_file_where},
      {"get", "", "get NAME[@V] LOCAL", "Download files", parse_file_get},
      {"put", "", "put LOCAL NAME", "Upload files as new versions", parse_file_put},
      {"rm", "delete", "rm NAME[@V]", "Delete files or a version", parse_file_rm},
  }};
  return commands;
}

}  // namespace gradmill::client
