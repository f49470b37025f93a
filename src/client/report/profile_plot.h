// Plotting a job's timing profile with gnuplot.
#pragma once

#include <string>

#include "client/report/profile.h"

namespace gradmill::client {

/// Returns a gnuplot script that draws the time per round as stacked bars in SVG, with panels for
/// the nodes and the coordinator. Consecutive rounds are averaged to give at most 100 bars.
[[nodiscard]] std::string plot_script(const JobProfile& profile, const std::string& title);

/// Runs gnuplot on `script` and returns its standard output. Throws Error(kFailed) if gnuplot is
/// not installed or fails.
[[nodiscard]] std::string run_gnuplot(const std::string& script);

}  // namespace gradmill::client
