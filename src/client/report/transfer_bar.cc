#include "client/report/transfer_bar.h"

#include <algorithm>
#include <utility>

#include "base/program/plain_output.h"
#include "client/report/formatting.h"

namespace gradmill::client {

TransferBar::TransferBar(const Console& console, std::string action)
    : console_(console), action_(std::move(action)) {}

TransferBar::~TransferBar() {
  if (console_.columns > 0) {
    console_.err << program::RedrawnLine{} << std::flush;
  }
}

void TransferBar::operator()(std::uint64_t done, std::uint64_t total) {
  constexpr std::size_t kCells = 16;
  const Clock::time_point now = Clock::now();
  if (console_.columns == 0 || (now < next_draw_ && done < total)) {
    return;
  }
  next_draw_ = now + std::chrono::milliseconds(100);
  const std::uint64_t percent = done >= total ? 100 : 100 * done / total;
  std::string cells(percent * kCells / 100, '#');
  cells.resize(kCells, '.');
  std::string line =
      action_ + " [" + cells + "] " + std::to_string(percent) + "% of " + bytes_text(total);
  if (done > 0 && done < total) {
    const double seconds = std::max(std::chrono::duration<double>(now - start_).count(), 1e-3);
    const double rate = static_cast<double>(done) / seconds;
    line += ", " + bytes_text(static_cast<std::uint64_t>(rate)) + "/s, " +
            time_text(static_cast<double>(total - done) / rate) + " left";
  }
  console_.err << program::RedrawnLine{line.substr(0, console_.columns - 1)} << std::flush;
}

}  // namespace gradmill::client
