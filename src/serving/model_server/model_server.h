// The HTTP server of `gradmill serve`.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "net/rpc/server.h"
#include "serving/model_server/model_source.h"
#include "serving/model_server/server_options.h"

namespace gradmill::model_server {

/// Serves one model, with a thread per connection. Not thread-safe.
class ModelServer {
 public:
  /// Loads the first model of `source`, and starts to listen. Throws Error.
  ModelServer(const ServerOptions& options, ModelSource source);
  ModelServer(const ModelServer&) = delete;
  ModelServer& operator=(const ModelServer&) = delete;
  ~ModelServer();

  /// Returns the scheme, host and actual port.
  [[nodiscard]] const std::string& url() const { return url_; }
  /// Returns the path or NAME@VERSION of the current model.
  [[nodiscard]] const std::string& origin() const { return origin_; }

  /// Switches to the source's model if that has changed, and logs the outcome. After a failure, the
  /// current model keeps serving.
  void reload();
  /// Reloads the TLS files, if there are any; see rpc::TlsContext::reload().
  void reload_certificate();
  /// Replaces the token of a server that was started with one.
  void set_token(const std::string& token);
  /// Logs the warnings of input monitoring that have appeared since the previous call.
  void log_input_warnings();
  /// Lets the requests in progress finish; see rpc::Server::stop().
  [[nodiscard]] bool stop() { return server_->stop(); }

 private:
  class Site;

  ModelSource source_;
  std::string url_;
  std::string origin_;
  std::set<std::string> warned_columns_;
  std::string last_failure_;  // A lasting failure is logged once.
  std::shared_ptr<rpc::TlsContext> tls_;
  std::unique_ptr<Site> site_;
  std::unique_ptr<rpc::Server> server_;
};

}  // namespace gradmill::model_server
