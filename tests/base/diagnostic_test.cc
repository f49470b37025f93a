#include "base/diagnostic.h"

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill {
namespace {

Diagnostic example_diagnostic() {
  return {.code = "example",
          .option = "sample_weight",
          .column = "a {}",
          .message = "column 'a {}' is odd",
          .remedy = {"as", "a {}=text", "use {} to keep it"}};
}

TEST(Diagnostic, EachInterfaceSpellsTheOptions) {
  EXPECT_EQ(example_diagnostic().text(),
            "--sample-weight: column 'a {}' is odd; use --as 'a {}=text' to keep it");
  EXPECT_EQ(example_diagnostic().text([](const auto& option, const auto&) { return option; }),
            "sample_weight: column 'a {}' is odd; use as to keep it");
}

TEST(Diagnostic, SurvivesSerialization) {
  Diagnostic diagnostic = example_diagnostic();
  for (const Remedy& remedy : {diagnostic.remedy, {"na_values", ""}, {"label"}, {}}) {
    diagnostic.remedy = remedy;
    EXPECT_EQ(decode_diagnostic(encode_diagnostic(diagnostic)), diagnostic);
  }
  EXPECT_EQ(decode_diagnostic(encode_diagnostic({.message = "\xff"})).message, "\\xff");
}

TEST(Diagnostic, OtherTextBecomesTheMessage) {
  for (const char* const text : {"use --ignore id", "", "12", "{", R"({"message": 1})"}) {
    EXPECT_EQ(decode_diagnostic(text), Diagnostic{.message = text});
  }
}

TEST(Diagnostic, AnErrorKeepsItWhenContextIsAdded) {
  const Error error = with_context("a.csv", invalid_input(example_diagnostic()));
  EXPECT_EQ(error.diagnostic().message, "a.csv: column 'a {}' is odd");
  EXPECT_EQ(error.diagnostic().remedy, example_diagnostic().remedy);
}

}  // namespace
}  // namespace gradmill
