// The composition root of the test programs, whose main() belongs to GoogleTest or libFuzzer.
#include "api/composition.h"

#include "blob/directory_store.h"
#include "blob/s3_store.h"

namespace gradmill {
namespace {

/// Runs before the tests' own static objects are constructed.
[[gnu::constructor(101)]] void register_parts() {
  pipeline::register_engine();
  blob::register_directory_store();
  blob::register_s3_store();
}

}  // namespace
}  // namespace gradmill
