#include "ml/config/hyperparameters.h"

#include <cmath>
#include <string>

#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/other_value.h"

namespace gradmill::ml {
namespace {

TEST(Hyperparameters, AreFoundByTheirNames) {
  for (const Hyperparameter& parameter : hyperparameters()) {
    EXPECT_EQ(find_hyperparameter(parameter.name), &parameter)
        << "two are called " << parameter.name;
  }
  EXPECT_EQ(find_hyperparameter("eta "), nullptr);
}

TEST(Hyperparameters, HaveAFieldEach) {
  TrainingConfig rule;
  for (const Hyperparameter& parameter : hyperparameters()) {
    EXPECT_NE(parameter.get(rule), other_value(parameter)) << parameter.name << " shares a field";
    parameter.set(rule, other_value(parameter));
    EXPECT_EQ(parameter.get(rule), other_value(parameter)) << parameter.name;
  }
}

TEST(Hyperparameters, StayInRange) {
  TrainingConfig rule;
  for (const Hyperparameter& parameter : hyperparameters()) {
    EXPECT_TRUE(!parameter.default_value || parameter.range.contains(*parameter.default_value))
        << parameter.name;
    for (const double wrong : {-1.0, std::nan(""), HUGE_VAL}) {
      try {
        parameter.set(rule, wrong);
        ADD_FAILURE() << parameter.name << " took " << wrong;
      } catch (const Error& error) {
        EXPECT_EQ(
            error.what(),
            option_name(parameter.name).substr(2) + " must be " + parameter.range.description());
      }
    }
  }
  EXPECT_EQ(rule, TrainingConfig{});
}

// Jobs without it would change their digests, and nodes that lack it would refuse them.
TEST(Hyperparameters, ThatCanBeLeftOutStartAtNone) {
  for (const Hyperparameter& parameter : hyperparameters()) {
    if (parameter.zero_disables) {
      EXPECT_EQ(parameter.get(TrainingConfig{}), 0) << parameter.name;
      EXPECT_EQ(parameter.default_value.value_or(0), 0) << parameter.name;
    }
  }
}

}  // namespace
}  // namespace gradmill::ml
