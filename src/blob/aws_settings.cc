// The formats are those of the AWS SDKs and Tools Reference Guide. Errors in this file do not quote
// a rejected value, which may be a misplaced secret.
#include "blob/aws_settings.h"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <ctime>
#include <fstream>
#include <map>
#include <mutex>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/json_text.h"
#include "base/plain_text.h"
#include "blob/command_output.h"

namespace gradmill::blob {
namespace {

using WallClock = std::chrono::system_clock;
using ProfileValues = std::map<std::string, std::string>;

std::string trimmed(const std::string& text) {
  const std::size_t first = text.find_first_not_of(" \t\r");
  return first == std::string::npos
             ? ""
             : text.substr(first, text.find_last_not_of(" \t\r") + 1 - first);
}

/// Adds the settings of a section of an INI file, and returns whether it exists. The indented lines
/// below `NAME =` become `NAME.KEY`.
bool read_section(const std::string& path, const std::string& section, ProfileValues& values) {
  std::ifstream file(path);
  bool exists = false;
  bool is_inside = false;
  std::string parent;
  for (std::string raw; std::getline(file, raw);) {
    const std::string line = trimmed(raw);
    const std::size_t equals = line.find('=');
    if (line.starts_with('[')) {
      is_inside = trimmed(line.substr(1, line.find(']') - 1)) == section;
      exists = exists || is_inside;
      parent.clear();
    } else if (is_inside && equals != std::string::npos && line.find_first_of("#;") != 0) {
      const std::string key = trimmed(line.substr(0, equals));
      const std::string value = trimmed(line.substr(equals + 1));
      if (!parent.empty() && raw.find_first_of(" \t") == 0) {
        values[parent + key] = value;
      } else {
        values[key] = value;
        parent = value.empty() ? key + '.' : "";
      }
    }
  }
  return exists;
}

/// A profile in the shared files.
struct Profile {
  std::string name;
  std::string config_file;
  std::string credentials_file;

  /// Returns nullopt if neither file has the profile.
  [[nodiscard]] std::optional<ProfileValues> read() const {
    ProfileValues values;
    bool exists = name == "default" && read_section(config_file, name, values);
    exists |= read_section(config_file, "profile " + name, values);
    exists |= read_section(credentials_file, name, values);
    if (values.contains("services")) {
      read_section(config_file, "services " + values["services"], values);
    }
    return exists ? std::optional(values) : std::nullopt;
  }

  [[nodiscard]] Error error(const std::string& problem) const {
    return invalid_input(fmt::format("the AWS profile {} {}", quoted_value(name, 100), problem));
  }
};

/// Parses an RFC 3339 timestamp, ignoring fractions of a second.
std::optional<WallClock::time_point> parse_expiration(std::string text) {
  if (const std::size_t point = text.find('.'); point != std::string::npos) {
    text.erase(point, text.find_first_not_of("0123456789", point + 1) - point);
  }
  std::tm time{};
  if (::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S%z", &time) == nullptr) {
    return std::nullopt;
  }
  const long offset = time.tm_gmtoff;
  constexpr std::time_t kLatest = std::time_t{1} << 33U;  // The clock overflows in the year 2262.
  return WallClock::from_time_t(std::clamp<std::time_t>(::timegm(&time) - offset, 0, kLatest));
}

/// Caches the credentials of a profile, and renews them before they expire.
class ProfileCredentials {
 public:
  explicit ProfileCredentials(Profile profile) : profile_(std::move(profile)) { renew(); }

  std::optional<AwsCredentials> get(bool were_rejected) {
    const std::lock_guard lock(mutex_);
    const WallClock::time_point now = WallClock::now();
    if (now >= renew_at_ || (were_rejected && now >= renewed_at_ + std::chrono::seconds(1))) {
      try {
        renew();
      } catch (const Error& error) {
        if (now >= expires_at_) {
          throw Error(ErrorCode::kUnavailable, error.what());
        }
        renew_at_ = std::min(expires_at_, now + std::chrono::seconds(10));
      }
    }
    return current_;
  }

 private:
  void renew() {
    ProfileValues values = profile_.read().value_or(ProfileValues());
    renewed_at_ = WallClock::now();
    if (values.contains("role_arn") || values.contains("sso_session") ||
        values.contains("sso_start_url")) {
      throw profile_.error(
          "assumes a role or uses single sign-on; select another profile that has "
          "'credential_process = aws configure export-credentials --profile " +
          as_argument(profile_.name) + "'");
    }
    if (values.contains("aws_access_key_id") || !values.contains("credential_process")) {
      adopt({values["aws_access_key_id"],
             values["aws_secret_access_key"],
             values["aws_session_token"]});
      expires_at_ = WallClock::time_point::max();
      renew_at_ = renewed_at_ + std::chrono::minutes(1);  // Other tools rewrite the files.
    } else {
      run_process(values["credential_process"]);
    }
  }

  void run_process(const std::string& command) {
    const CommandOutput output = run_shell_command(command, std::chrono::minutes(1));
    if (!output.failure.empty()) {
      throw profile_.error("has a credential_process that " + output.failure);
    }
    const nlohmann::json document = parse_json(output.text, OnMalformed::kDiscard);
    const auto field = [&](const char* key) {
      return document.contains(key) && document[key].is_string() ? document[key].get<std::string>()
                                                                 : "";
    };
    const auto expiration = field("Expiration").empty() ? WallClock::time_point::max()
                                                        : parse_expiration(field("Expiration"));
    if (field("AccessKeyId").empty() || !expiration) {
      throw profile_.error("has a credential_process that does not print credentials as JSON");
    }
    adopt({field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")});
    // A presigned URL expires with its credentials, so they are renewed well ahead.
    expires_at_ = *expiration;
    renew_at_ =
        std::max(renewed_at_ + std::chrono::seconds(1),
                 expires_at_ - std::min<WallClock::duration>(std::chrono::minutes(10),
                                                             (expires_at_ - renewed_at_) / 2));
  }

  void adopt(AwsCredentials next) {
    if (next.access_key_id.empty() != next.secret_access_key.empty() ||
        has_controls(next.access_key_id + next.secret_access_key + next.session_token)) {
      throw profile_.error("has an incomplete or malformed key");
    }
    current_ = next.access_key_id.empty() ? std::nullopt : std::optional(std::move(next));
  }

  const Profile profile_;
  std::mutex mutex_;  // Guards the members below.
  std::optional<AwsCredentials> current_;
  WallClock::time_point renewed_at_;
  WallClock::time_point renew_at_;
  WallClock::time_point expires_at_;
};

/// Returns the first non-empty value among the variables `names`, or else `fallback`.
std::string first_variable(const Environment& environment,
                           std::initializer_list<const char*> names,
                           const std::string& fallback = "") {
  for (const char* name : names) {
    const char* value = environment(name);
    if (value == nullptr || *value == '\0') {
      continue;
    }
    if (has_controls(value)) {
      throw invalid_input(std::string(name) +
                          " contains a line break or another control character");
    }
    return value;
  }
  return fallback;
}

CredentialSource find_credentials(const Environment& environment, const Profile& profile) {
  AwsCredentials given = {first_variable(environment, {"AWS_ACCESS_KEY_ID"}),
                          first_variable(environment, {"AWS_SECRET_ACCESS_KEY"}),
                          first_variable(environment, {"AWS_SESSION_TOKEN"})};
  require_input(given.access_key_id.empty() == given.secret_access_key.empty(),
                "set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither");
  if (!given.access_key_id.empty()) {
    return [given](bool /*were_rejected*/) { return given; };
  }
  return std::bind_front(&ProfileCredentials::get, std::make_shared<ProfileCredentials>(profile));
}

}  // namespace

AwsSettings load_aws_settings(const Environment& environment, const std::string& profile) {
  const std::string directory = first_variable(environment, {"HOME"}) + "/.aws/";
  const Profile chosen = {
      profile.empty() ? first_variable(environment, {"AWS_PROFILE"}, "default") : profile,
      first_variable(environment, {"AWS_CONFIG_FILE"}, directory + "config"),
      first_variable(environment, {"AWS_SHARED_CREDENTIALS_FILE"}, directory + "credentials")};
  std::optional<ProfileValues> found = chosen.read();
  if (!found && chosen.name != "default") {
    throw chosen.error("is in neither the AWS config file nor the credentials file");
  }
  ProfileValues values = found.value_or(ProfileValues());
  values.try_emplace("region", "us-east-1");
  values.try_emplace("s3.endpoint_url", values["endpoint_url"]);

  const Environment overrides = profile.empty() ? environment : [](const char*) { return nullptr; };
  AwsSettings settings = {
      first_variable(overrides, {"AWS_REGION", "AWS_DEFAULT_REGION"}, values["region"]),
      first_variable(
          overrides, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}, values["s3.endpoint_url"]),
      first_variable(overrides, {"AWS_CA_BUNDLE"}, values["ca_bundle"]),
      find_credentials(overrides, chosen)};
  require_input(is_region_name(settings.region),
                "AWS_REGION must be the name of a region, such as us-east-1");
  if (std::string& endpoint = settings.endpoint; !endpoint.empty()) {
    endpoint.erase(endpoint.find_last_not_of('/') + 1);
    require_input((endpoint.starts_with("http://") || endpoint.starts_with("https://")) &&
                      endpoint.find_first_of("@?# ") == std::string::npos,
                  "AWS_ENDPOINT_URL must have the form http[s]://HOST[:PORT], without credentials");
  }
  return settings;
}

bool is_region_name(const std::string& name) {
  return !name.empty() && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_';
  });
}

}  // namespace gradmill::blob
