// The parts of the extension module gradmill._core.
#pragma once

#include <nanobind/nanobind.h>

namespace gradmill::python {

namespace nb = nanobind;

/// Adds NeuralNetwork, which the MLP estimators use.
void bind_network(nb::module_& module);
/// Adds InputItem and ModelInput.
void bind_items(nb::module_& module);
/// Adds Dataset, Model and the training functions. It refers to the types of bind_items().
void bind_tables(nb::module_& module);
/// Adds evaluate() and the explanations. It refers to the types of bind_tables().
void bind_explanations(nb::module_& module);
/// Adds Client. It refers to the types of bind_tables().
void bind_client(nb::module_& module);

}  // namespace gradmill::python
