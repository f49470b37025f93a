#include "table/read/formats/table_worker.h"

#include <chrono>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"

namespace gradmill::table {
namespace {

constexpr std::chrono::minutes kConversionStepTimeout{2};

Error missing_library(TableWorker::Library library, const std::string& name) {
  const bool is_arrow = library == TableWorker::Library::kArrow;
  return {ErrorCode::kInvalidInput,
          Diagnostic{.code = "missing_extra",
                     .message = fmt::format(
                         "{}: {}; run scripts/install{} in the gradmill repository, or pip install "
                         "'WHEEL_FILE{}' (GRADMILL_PYTHON selects the interpreter), or use CSV",
                         name,
                         is_arrow ? "Parquet and Arrow files need the 'parquet' extra"
                                  : "Excel workbooks need gradmill's Python package",
                         is_arrow ? " --extras parquet" : "",
                         is_arrow ? "[parquet]" : "")}};
}

Error conversion_out_of_memory() {
  return {ErrorCode::kFailed,
          "the worker process ran out of memory; give the machine more memory, or use CSV"};
}

worker::WorkerProcess start_table_process(TableWorker::Library library, const std::string& name) {
  try {
    return worker::WorkerProcess();
  } catch (const Error&) {
    throw missing_library(library, name);
  }
}

}  // namespace

TableWorker::TableWorker(Library library, std::string name, std::stop_token stop)
    : name_(std::move(name)),
      stop_(std::move(stop)),
      process_(start_table_process(library, name_)) {
  const char* const module = library == Library::kArrow ? "pyarrow" : "python_calamine";
  try {
    const worker::Response response =
        process_.call(request_of({{"op", "require"}, {"module", module}}));
    if (response.is_out_of_memory()) {
      throw with_context(name_, conversion_out_of_memory());
    }
    if (response.header.contains("error")) {
      throw missing_library(library, name_);
    }
  } catch (const worker::WorkerLost& lost) {  // A Python without the package exits at once.
    throw lost.cause() == worker::WorkerLost::Cause::kCrash ? missing_library(library, name_)
                                                            : with_context(name_, lost);
  }
}

worker::Response TableWorker::start(const nlohmann::json& request, const Descriptor& file) {
  return call(request, file.get());
}

std::optional<std::string> TableWorker::next() {
  worker::Response response = call({{"op", "next_chunk"}});
  if (response.header.contains("end")) {
    return std::nullopt;
  }
  return std::move(response.payload);
}

worker::Request TableWorker::request_of(nlohmann::json header, int descriptor) const {
  return {.header = std::move(header),
          .descriptor = descriptor,
          .timeout = kConversionStepTimeout,
          .stop = stop_,
          .grace = {}};  // The process is not used again.
}

worker::Response TableWorker::call(const nlohmann::json& request, int descriptor) {
  try {
    worker::Response response = process_.call(request_of(request, descriptor));
    if (response.text("reason") == "several_sheets") {
      throw invalid_input(
          Diagnostic{.code = "several_sheets",
                     .message = response.text("error"),
                     .remedy = {.option = "sheet",
                                .advice = "choose one with {}, or save it as a separate file"}});
    }
    if (response.is_out_of_memory()) {
      throw conversion_out_of_memory();
    }
    response.check();
    return response;
  } catch (const Error& error) {
    throw with_context(name_, error);
  }
}

}  // namespace gradmill::table
