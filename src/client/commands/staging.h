// Lets commands that work on local files use `store:` paths and URLs, through temporary copies.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/spool.h"
#include "client/report/console.h"
#include "client/sdk/link/coordinator_client.h"
#include "model/formats/model_file.h"
#include "protocol/file_name.h"

namespace gradmill::client {

/// A command whose inputs are local. `inputs` lists the stored files that they were copied from.
using StagedCommand =
    std::function<void(const Console& console, const std::vector<FileRef>& inputs)>;

/// Replaces each `store:` path and URL in `paths` with a temporary copy, and runs `command`. See
/// download_input() for `has_cluster`.
///
/// A stored directory yields the files directly inside it, and all images below it. The command's
/// console and errors show the stored names instead of the copies. Throws Error(kNotFound) if a
/// path matches nothing.
void with_staged_inputs(const std::vector<std::string*>& paths,
                        CoordinatorClient& link,
                        const Console& console,
                        const StagedCommand& command,
                        bool has_cluster = true);

/// Calls `write` with a local path, and uploads the result if `path` is `store:NAME` or
/// `s3://BUCKET/KEY`. Returns the name to report: `path` itself, or `store:NAME@VERSION`.
std::string save_output(const std::string& path,
                        CoordinatorClient& link,
                        const Console& console,
                        const std::function<void(const std::string& local)>& write);

/// Like the other overload, for a file whose `content` is in memory.
std::string save_output(const std::string& path,
                        CoordinatorClient& link,
                        const Console& console,
                        std::string_view content);

/// Like the other overloads, for spooled `content`. Throws Error(kCancelled) after Ctrl-C.
std::string save_output(const std::string& path,
                        CoordinatorClient& link,
                        const Console& console,
                        const Spool& content);

/// Like the other overloads, for a model in the format that the extension of `path` selects.
std::string save_output(const std::string& path,
                        CoordinatorClient& link,
                        const Console& console,
                        const formats::ModelFile& model);

}  // namespace gradmill::client
