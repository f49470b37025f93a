// The parts of the extension module gradmill._core.
#pragma once

#include <string>
#include <vector>

#include <nanobind/nanobind.h>

namespace gradmill::python {

namespace nb = nanobind;

/// Returns a line of text for each warning of a prediction or an explanation.
template <class Result>
std::vector<std::string> warning_texts(const Result& result) {
  std::vector<std::string> texts;
  for (const auto& warning : result.warnings) {
    texts.push_back(warning.text());
  }
  return texts;
}

/// Adds NeuralNetwork, which the MLP estimators use.
void bind_network(nb::module_& module);
/// Adds InputItem and ModelInput.
void bind_items(nb::module_& module);
/// Adds Dataset, Model and the training functions. It refers to the types of bind_items().
void bind_tables(nb::module_& module);
/// Adds permutation_importance() and shapley_values(). It refers to the types of bind_tables().
void bind_explanations(nb::module_& module);
/// Adds Client. It refers to the types of bind_tables().
void bind_client(nb::module_& module);

}  // namespace gradmill::python
