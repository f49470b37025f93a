// A tiny pretrained network, for tests of the embedding stage.
#pragma once

#include <chrono>
#include <stdexcept>

#include "support/paths.h"
#include "system/cluster.h"

namespace gradmill::system_test {

/// The environment entry that lets a node start workers.
inline const std::string kWithPython = "GRADMILL_PYTHON=" + build_path("bin/gradmill-python");

/// Writes image-backbone.safetensors, and images/ with 30 labelled images, which make four batches.
inline void write_tiny_backbone(const ScratchDirectory& directory) {
  Process script({build_path("bin/gradmill-python"),
                  source_path("python/tests/tiny_networks.py"),
                  directory.path()});
  if (script.wait(std::chrono::seconds(120)) != 0) {
    throw std::runtime_error("cannot write the backbone: " + script.err());
  }
}

}  // namespace gradmill::system_test
