// The entry point of gradmill._core, and the translation of errors.
#include <exception>

#include "bindings.h"
#include "gradmill/error.h"

namespace gradmill::python {
namespace {

PyObject* exception_type(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInvalidInput:
      return PyExc_ValueError;
    case ErrorCode::kUnreachable:
      return PyExc_ConnectionError;
    case ErrorCode::kNotAllowed:
      return PyExc_PermissionError;
    case ErrorCode::kNotFound:
      return PyExc_LookupError;
    case ErrorCode::kFailed:
    case ErrorCode::kCancelled:
    case ErrorCode::kUnavailable:
      break;
  }
  return PyExc_RuntimeError;
}

void translate_error(const std::exception_ptr& exception, void* /*payload*/) {
  try {
    std::rethrow_exception(exception);
  } catch (const Error& error) {
    // Unlike PyErr_SetString, this accepts a message that quotes invalid UTF-8 from the input.
    PyErr_Format(exception_type(error.code()), "%s", error.what());
  }
}

}  // namespace
}  // namespace gradmill::python

NB_MODULE(_core, module) {  // NOLINT(performance-unnecessary-value-param): nanobind's signature
  using namespace gradmill::python;
  // Other libraries keep estimators alive at exit, which users should not see reported as a leak.
  nb::set_leak_warnings(false);
  nb::register_exception_translator(translate_error);
  module.attr("VERSION") = GRADMILL_VERSION;
  bind_network(module);
  bind_items(module);
  bind_tables(module);
  bind_explanations(module);
  bind_client(module);
}
