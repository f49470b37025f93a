#include "ml/hyperparameters.h"

#include <cmath>
#include <string>

#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/other_value.h"

namespace gradmill::ml {
namespace {

TEST(Hyperparameters, AreFoundByTheirNames) {
  for (const Hyperparameter& one : hyperparameters()) {
    EXPECT_EQ(find_hyperparameter(one.name), &one) << "two are called " << one.name;
  }
  EXPECT_EQ(find_hyperparameter("eta "), nullptr);
}

TEST(Hyperparameters, HaveAFieldEach) {
  TrainingConfig rule;
  for (const Hyperparameter& one : hyperparameters()) {
    EXPECT_NE(one.get(rule), other_value(one)) << one.name << " shares a field";
    one.set(rule, other_value(one));
    EXPECT_EQ(one.get(rule), other_value(one)) << one.name;
  }
}

TEST(Hyperparameters, StayInRange) {
  TrainingConfig rule;
  for (const Hyperparameter& one : hyperparameters()) {
    EXPECT_TRUE(!one.default_value || one.range.contains(*one.default_value)) << one.name;
    for (const double wrong : {-1.0, std::nan(""), HUGE_VAL}) {
      try {
        one.set(rule, wrong);
        ADD_FAILURE() << one.name << " took " << wrong;
      } catch (const Error& error) {
        EXPECT_EQ(error.what(),
                  option_name(one.name).substr(2) + " must be " + one.range.description());
      }
    }
  }
  EXPECT_EQ(rule, TrainingConfig{});
}

// Jobs without it would change their digests, and nodes that lack it would refuse them.
TEST(Hyperparameters, ThatCanBeLeftOutStartAtNone) {
  for (const Hyperparameter& one : hyperparameters()) {
    if (one.zero_disables) {
      EXPECT_EQ(one.get(TrainingConfig{}), 0) << one.name;
      EXPECT_EQ(one.default_value.value_or(0), 0) << one.name;
    }
  }
}

}  // namespace
}  // namespace gradmill::ml
