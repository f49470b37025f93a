#include "coordinator/service/downloads.h"

#include <algorithm>
#include <utility>

#include "base/error.h"

namespace gradmill::coordinator {

Blob Downloads::lend(const BlobRef& ref,
                     const std::string& caller,
                     const std::function<Blob()>& read) {
  struct Counted {
    explicit Counted(std::shared_ptr<ByteBudget> room) : share(std::move(room)) {}
    ByteShare share;
    Blob blob;
  };
  const auto deadline = ByteBudget::Clock::now() + patience_;
  const auto count_and_read = [&] {
    const auto counted = std::make_shared<Counted>(room_);
    counted->share.set_caller(caller);
    if (!counted->share.take(std::min(ref.bytes, bytes_max_ / 2), deadline)) {
      throw Error(ErrorCode::kUnavailable, "too many large downloads are in progress; try again");
    }
    counted->blob = read();
    return Blob{ref, {counted, counted->blob.bytes.get()}};
  };
  return counted_.find(ref, count_and_read, caller).value();
}

}  // namespace gradmill::coordinator
