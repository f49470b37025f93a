// The public C++ API of gradmill. Link the CMake target gradmill::gradmill; C++23 is required.
#pragma once

#include "gradmill/dataset.h"
#include "gradmill/error.h"
#include "gradmill/evaluation.h"
#include "gradmill/explanation.h"
#include "gradmill/items.h"
#include "gradmill/leaderboard.h"
#include "gradmill/model.h"
#include "gradmill/network.h"
#include "gradmill/progress.h"
#include "gradmill/train.h"
