// The entry point of gradmill._core, and the translation of errors.
#include <exception>
#include <ios>

#include <nanobind/stl/optional.h>
#include <nanobind/stl/string.h>

#include "bindings.h"
#include "gradmill/error.h"

namespace gradmill::python {
namespace {

// The process's C++ runtime may be too old to create the standard streams by itself.
const std::ios_base::Init kStandardStreams;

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

/// Unlike nanobind's conversion, this accepts text that quotes invalid UTF-8 from the input.
nb::str lenient_text(const std::string& text) {
  return nb::steal<nb::str>(PyUnicode_DecodeUTF8(text.data(), std::ssize(text), "replace"));
}

void bind_diagnostic(nb::module_& module) {
  nb::class_<Diagnostic>(module, "Diagnostic")
      .def_ro("code", &Diagnostic::code)
      .def_ro("option", &Diagnostic::option)
      .def_prop_ro("column", [](const Diagnostic& self) { return lenient_text(self.column); })
      .def_prop_ro("message", [](const Diagnostic& self) { return lenient_text(self.message); })
      .def_prop_ro("remedy_option", [](const Diagnostic& self) { return self.remedy.option; })
      .def_prop_ro("remedy_advice", [](const Diagnostic& self) { return self.remedy.advice; })
      .def_prop_ro("remedy_value", [](const Diagnostic& self) {
        return self.remedy.value ? std::optional(lenient_text(*self.remedy.value)) : std::nullopt;
      });
}

void translate_error(const std::exception_ptr& exception, void* /*payload*/) {
  try {
    std::rethrow_exception(exception);
  } catch (const Error& error) {
    try {
      const nb::object message =
          nb::module_::import_("gradmill._diagnostics").attr("in_python_terms")(error.diagnostic());
      PyErr_SetObject(exception_type(error.code()), message.ptr());
    } catch (nb::python_error& failure) {  // Such as KeyboardInterrupt.
      failure.restore();
    }
  } catch (const std::bad_alloc&) {
    PyErr_SetString(PyExc_MemoryError,
                    "out of memory; give the process more memory (see ulimit -v and any container "
                    "limit), or use a lower n_jobs, less data or a smaller model");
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
  bind_diagnostic(module);
  bind_network(module);
  bind_items(module);
  bind_tables(module);
  bind_explanations(module);
  bind_client(module);
}
