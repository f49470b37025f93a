#include "coordinator/store/fixture.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/random_id.h"
#include "coordinator/service/file_stream.h"
#include "coordinator/store/codec.h"
#include "coordinator/store/sql/postgresql.h"
#include "coordinator/store/sql/sqlite.h"

namespace gradmill::coordinator::storage {
namespace {

std::string environment(const char* name) {
  const char* const value = ::secure_getenv(name);
  return value == nullptr ? "" : value;
}

std::unique_ptr<SqlConnection> connect_to(const std::string& url) {
  return postgresql_connector(url, std::chrono::seconds(60))();
}

void describe_job(std::ostream& text, const StoredJob& job, JobStore& store) {
  JobProgress progress;
  progress.state = job.state;
  progress.summary = job.durable.summary;
  text << serialize(JobAdded{job.id, job.definition, job.options}) << job.result_taken
       << serialize(progress) << "\n";
  for (const auto& [node, tally] : job.tallies) {
    text << node << " " << tally.tasks << "\n";
  }
  for (const RoundReport& report : store.rounds(job.id, 0, 1000, true)) {
    text << serialize(report) << serialize(report.tasks) << "\n";
  }
  for (const JobEvent& event : store.events(job.id, 0, 1000)) {
    text << serialize(event) << "\n";
  }
  for (const auto& [key, entry] : job.durable.entries) {
    text << key << serialize(entry) << "\n";
  }
  for (const auto& [key, output] : job.durable.outputs) {
    text << key << serialize(output) << "\n";
    EXPECT_TRUE(store.blob(output));
  }
  for (const BlobRef& ref : job.definition.specification->stored_blobs()) {
    EXPECT_TRUE(store.blob(ref));
  }
}

}  // namespace

INSTANTIATE_TEST_SUITE_P(On,
                         StoreContract,
                         testing::ValuesIn(available_kinds()),
                         testing::PrintToStringParamName());

std::vector<StoreKind> available_kinds(bool only_postgresql) {
  std::vector<StoreKind> kinds = {{false, false}, {false, true}, {true, false}, {true, true}};
  std::erase_if(kinds, [&](const StoreKind& kind) {
    return (kind.postgresql ? environment("GRADMILL_TEST_DATABASE").empty() : only_postgresql) ||
           (kind.s3 && environment("GRADMILL_TEST_S3").empty());
  });
  return kinds;
}

Sandbox::Sandbox(StoreKind kind)
    : name_("store" + random_id(12)), directory_(testing::TempDir() + name_) {
  std::filesystem::create_directory(directory_);
  location.state_directory = path("state");
  if (kind.postgresql) {
    // A schema is much quicker to create than a database.
    const std::string url = environment("GRADMILL_TEST_DATABASE");
    connect_to(url)->query("CREATE SCHEMA " + name_);
    location.database = url + "?application_name=" + name_ + "&options=-csearch_path%3D" + name_;
    location.blobs = path("shared");
  }
  if (kind.s3) {
    location.blobs = environment("GRADMILL_TEST_S3") + "/" + name_;
  }
}

Sandbox::~Sandbox() {
  std::error_code ignored;  // The servers' data is deleted when they stop.
  std::filesystem::remove_all(directory_, ignored);
}

std::unique_ptr<SqlConnection> Sandbox::connect() const {
  return location.database.empty()
             ? sqlite_connector(location.state_directory + "/gradmill.db", {})()
             : connect_to(location.database);
}

std::unique_ptr<blob::BlobStore> Sandbox::objects() const {
  return blob::open_blob_store(location.blobs.empty() ? location.state_directory + "/blobs"
                                                      : location.blobs);
}

std::vector<std::string> Sandbox::object_keys() const {
  const std::string id = connect()->query_row("SELECT store_id FROM gradmill")[0].string();
  std::vector<std::string> keys;
  for (const blob::ObjectInfo& object : objects()->list(id)) {
    keys.push_back(object.key);
  }
  return keys;
}

void Sandbox::corrupt(const Blob& target) const {
  std::string bytes(*target.bytes);
  ++bytes.back();
  const std::string digest = target.ref.digest.hex();
  const auto sql = connect();
  const std::string key =
      sql->query_row("SELECT object_key FROM blobs WHERE digest = $1", {digest})[0].string();
  if (key.empty()) {
    sql->query("UPDATE blobs SET data = $1 WHERE digest = $2", {bytes, digest});
  } else {
    objects()->put(std::array{blob::Object{key, make_blob(bytes)}});
  }
}

std::map<std::string, std::string> Sandbox::files() const {
  std::map<std::string, std::string> found;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory_)) {
    found[entry.path()] = entry.is_regular_file() ? sha256(file_content(entry.path())).hex() : "";
  }
  return found;
}

Leader::Leader(const Sandbox& sandbox, std::uint32_t keep_jobs)
    : store(open_store(sandbox.location)) {
  if (!store->try_acquire_lease("leader:1").won) {
    sandbox.connect()->query("UPDATE gradmill SET lease_expires_ms = 1");
    EXPECT_TRUE(store->try_acquire_lease("leader:1").won);
  }
  jobs = store->jobs(keep_jobs);
  files = store->files();
  state = jobs->load();
}

void Leader::commit(const std::vector<Record>& records) const {
  std::vector<BlobPin> pins;
  for (const Record& record : records) {
    if (const auto* const submitted = std::get_if<JobAdded>(&record)) {
      pins.push_back(jobs->put_blobs(inputs_of(*submitted)));
    }
  }
  jobs->commit(records);
}

bool Leader::has(const Blob& expected) const {
  const std::optional<Blob> found = jobs->blob(expected.ref);
  EXPECT_TRUE(!found || *found->bytes == *expected.bytes);
  return found.has_value();
}

FileRef Leader::upload(const std::string& name, const std::string& content) const {
  FileWriter writer(*files, name);
  writer.write(content);
  return files->commit(std::array{std::move(writer).finish()}, "").added.at(0).ref();
}

std::string Leader::download(const FileRef& file) const {
  FileReader reader(*files, files->open(file));
  std::string content;
  for (auto part = reader.read(1); !part.empty(); part = reader.read(1'000'000)) {
    content += part;
  }
  return content;
}

std::string Leader::describe() const {
  std::ostringstream text;
  for (const StoredJob& job : state.jobs) {
    describe_job(text, job, *jobs);
  }
  for (const ModelVersion& version : state.models) {
    text << serialize(version) << "\n";
    EXPECT_TRUE(jobs->blob(version.file));
  }
  for (const ModelAliases& aliases : state.aliases) {
    text << serialize(aliases) << "\n";
  }
  for (const StoredNode& node : state.nodes) {
    text << serialize(node) << "\n";
  }
  text << name_of(state.scheduling) << state.calls.size() << state.keep_jobs
       << store->accounts()->load();
  for (const AuditLine& line : store->audit()->lines(INT64_MAX, 1000)) {
    text << '\n' << line.text;
  }
  return text.str();
}

std::string failure(ErrorCode code, const std::function<void()>& action) {
  try {
    action();
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), code) << error.log_message();
    EXPECT_THAT(error.log_message(), Not(HasSubstr("\n")));
    return error.what();
  }
  ADD_FAILURE() << "no error was thrown";
  return "";
}

std::string refusal(const StoreLocation& location) {
  return failure(ErrorCode::kInvalidInput, [&] { std::ignore = open_store(location); });
}

void write_file(const std::string& path, const std::string& content) {
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  std::ofstream(path, std::ios::binary) << content;
}

std::string file_content(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return text.str();
}

}  // namespace gradmill::coordinator::storage
