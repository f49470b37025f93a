// Defects that the simulator plants in job kinds and the scheduler, to prove that it detects them.
#pragma once

#include <string_view>

namespace gradmill {

/// Returns whether `defect`, a name from tests/simulation/defects.txt, is enabled. Outside the
/// simulator it is constant, so the defective branches are compiled away.
#ifdef GRADMILL_PLANTED_DEFECTS
[[nodiscard]] bool planted(std::string_view defect);
#else
[[nodiscard]] constexpr bool planted(std::string_view /*defect*/) { return false; }
#endif

}  // namespace gradmill
