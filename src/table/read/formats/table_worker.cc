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
          Diagnostic{
              .code = "missing_extra",
              .message = fmt::format(
                  "{}: {}; in the repository, run: scripts/install{} (GRADMILL_PYTHON selects the "
                  "interpreter), or use CSV",
                  name,
                  is_arrow ? "Parquet and Arrow files need the 'parquet' extra"
                           : "Excel workbooks need gradmill's Python package",
                  is_arrow ? " --extras parquet" : "")}};
}

worker::WorkerProcess start_table_process(TableWorker::Library library, const std::string& name) {
  try {
    return worker::WorkerProcess();
  } catch (const Error&) {
    throw missing_library(library, name);
  }
}

}  // namespace

TableWorker::TableWorker(Library library, std::string name)
    : name_(std::move(name)), process_(start_table_process(library, name_)) {
  try {
    call({{"op", "require"},
          {"module", library == Library::kArrow ? "pyarrow" : "python_calamine"}});
  } catch (const Error&) {
    throw missing_library(library, name_);
  }
}

void TableWorker::start(const nlohmann::json& request, const Descriptor& file) {
  call(request, file.get());
}

std::optional<std::string> TableWorker::next() {
  worker::Response response = call({{"op", "next_chunk"}});
  if (response.header.contains("end")) {
    return std::nullopt;
  }
  return std::move(response.payload);
}

worker::Response TableWorker::call(const nlohmann::json& request, int descriptor) {
  try {
    worker::Response response = process_.call(
        {.header = request, .descriptor = descriptor, .timeout = kConversionStepTimeout});
    if (response.text("reason") == "several_sheets") {
      throw invalid_input(
          Diagnostic{.code = "several_sheets",
                     .message = response.text("error"),
                     .remedy = {.option = "sheet",
                                .advice = "choose one with {}, or save it as a separate file"}});
    }
    response.check();
    return response;
  } catch (const worker::WorkerLost& lost) {
    throw invalid_input(name_ + ": is corrupt or too large: " + lost.what());
  } catch (const Error& error) {
    throw with_context(name_, error);
  }
}

}  // namespace gradmill::table
