#include "wire/scheduling_convert.h"

#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

constexpr EnumTable<gradmill::SchedulingMode, SchedulingMode::type, 2> kModes = {{
    {gradmill::SchedulingMode::kGlobal, SchedulingMode::GLOBAL},
    {gradmill::SchedulingMode::kLocal, SchedulingMode::LOCAL},
}};

}  // namespace

SchedulingMode::type to_wire(gradmill::SchedulingMode mode) { return to_wire(mode, kModes); }

gradmill::SchedulingMode scheduling_from(SchedulingMode::type mode) {
  return enum_from(mode, kModes, "the scheduling mode");
}

}  // namespace gradmill::wire
