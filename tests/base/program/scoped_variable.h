// Temporary changes to the environment in tests.
#pragma once

#include <cstdlib>
#include <optional>
#include <string>

namespace gradmill::program {

// NOLINTBEGIN(concurrency-mt-unsafe)
/// Sets an environment variable, or unsets it if `value` is null, and restores it on destruction.
/// No other thread may use the environment meanwhile.
class ScopedVariable {
 public:
  ScopedVariable(const char* name, const char* value) : name_(name) {
    if (const char* const previous = std::getenv(name)) {
      previous_ = previous;
    }
    set(value);
  }
  ScopedVariable(const ScopedVariable&) = delete;
  ScopedVariable& operator=(const ScopedVariable&) = delete;
  ~ScopedVariable() { set(previous_ ? previous_->c_str() : nullptr); }

 private:
  void set(const char* value) const {
    static_cast<void>(value == nullptr ? ::unsetenv(name_) : ::setenv(name_, value, 1));
  }

  const char* name_;
  std::optional<std::string> previous_;
};
// NOLINTEND(concurrency-mt-unsafe)

}  // namespace gradmill::program
