// Binds the description of images and texts.
#include "gradmill/items.h"

#include <filesystem>
#include <string>

#include <nanobind/stl/filesystem.h>
#include <nanobind/stl/pair.h>
#include <nanobind/stl/string.h>
#include <nanobind/stl/vector.h>

#include "bindings.h"

namespace gradmill::python {

void bind_items(nb::module_& module) {
  nb::enum_<ModelInput>(module, "ModelInput")
      .value("table", ModelInput::kTable)
      .value("image", ModelInput::kImage)
      .value("text", ModelInput::kText);

  nb::class_<InputItem>(module, "InputItem")
      .def_static("of_bytes",
                  [](const nb::bytes& bytes) {
                    return InputItem{.content = {bytes.c_str(), bytes.size()}};
                  })
      .def_static("of_file",
                  [](const std::filesystem::path& path) { return InputItem{.path = path}; })
      .def_ro("path", &InputItem::path)
      .def_rw("label", &InputItem::label);

  module.def(
      "list_image_folders",
      [](const std::string& directory) {
        std::pair<std::vector<InputItem>, std::vector<Diagnostic>> listed;
        listed.first = list_image_folders(directory, &listed.second);
        return listed;
      },
      nb::call_guard<nb::gil_scoped_release>());
}

}  // namespace gradmill::python
