// The composition root of a process that trains and predicts by itself: the CLI, or a program that
// uses the public API.
#pragma once

namespace gradmill::pipeline {

/// Registers the learners, the stages and the model formats. A library has no main(), so each entry
/// point of the API that needs them calls this. Thread-safe; later calls do nothing.
void register_engine();

}  // namespace gradmill::pipeline
