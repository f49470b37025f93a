#include "base/program/thread_options.h"

#include <gtest/gtest.h>

#include "base/program/scoped_variable.h"

namespace gradmill::program {
namespace {

std::optional<int> threads_with(const char* variable, const std::vector<std::string>& words = {}) {
  const ScopedVariable scoped("OMP_NUM_THREADS", variable);
  CommandLine line("p", "Tests.");
  line.option("--threads", "N", std::nullopt, "");
  return read_threads_option(line.parse(words).value());
}

TEST(ThreadOptions, DefaultToTheFirstNumberOfOmpNumThreads) {
  EXPECT_EQ(threads_with("3"), 3);
  EXPECT_EQ(threads_with("4,2,1"), 4);
  EXPECT_EQ(threads_with(" 5 , 2"), 5);
  EXPECT_EQ(threads_with(nullptr), std::nullopt);
}

TEST(ThreadOptions, IgnoreAnInvalidOmpNumThreads) {
  for (const char* const value : {"", " ", "0", "-2", "many", "2x", "1.5", ",2", "1025"}) {
    EXPECT_EQ(threads_with(value), std::nullopt) << value;
  }
}

TEST(ThreadOptions, AnExplicitOptionOverridesTheEnvironment) {
  EXPECT_EQ(threads_with("3", {"--threads", "2"}), 2);
}

}  // namespace
}  // namespace gradmill::program
