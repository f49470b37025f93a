#include "worker/worker_process.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <utility>

#include <fmt/core.h>
#include <sys/socket.h>

#include "base/formats/strict_json.h"
#include "base/plain_text.h"

namespace gradmill::worker {
namespace {

constexpr int kChannelDescriptor = 3;
constexpr std::uint32_t kFrameHeaderBytesMax = 1U << 20U;
constexpr std::uint32_t kFramePayloadBytesMax = 256U << 20U;
constexpr std::chrono::milliseconds kStopCheckInterval{100};

struct FrameSizes {
  std::uint32_t header;
  std::uint32_t payload;
};

ssize_t send_some(int socket, std::string_view bytes, int descriptor) {
  iovec data = {const_cast<char*>(bytes.data()), bytes.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof descriptor)> control{};
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  if (descriptor >= 0) {
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    cmsghdr* const rights = CMSG_FIRSTHDR(&message);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof descriptor);
    std::memcpy(CMSG_DATA(rights), &descriptor, sizeof descriptor);
  }
  return ::sendmsg(socket, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/// Classifies the result of Subprocess::finish(). The kernel's OOM killer sends SIGKILL, and
/// Python, C++, Rust and the C library name a failed allocation before they exit.
WorkerLost lost_by(const std::string& ending) {
  for (const char* const sign :
       {"signal 9", "MemoryError", "bad_alloc", "memory allocation", "allocate memory"}) {
    if (ending.contains(sign)) {
      return WorkerLost("ended with " + ending + " (probably out of memory)",
                        WorkerLost::Cause::kMemory);
    }
  }
  return WorkerLost("ended with " + ending);
}

}  // namespace

std::string Response::text(const char* key) const {
  constexpr std::size_t kTextBytesMax = 2000;
  const auto found = header.find(key);
  return found != header.end() && found->is_string()
             ? plain_line(found->get_ref<const std::string&>().substr(0, kTextBytesMax))
             : "";
}

void Response::check() const {
  if (header.contains("error")) {
    throw Error(text("kind") == "invalid" ? ErrorCode::kInvalidInput : ErrorCode::kFailed,
                text("error"));
  }
}

WorkerProcess::WorkerProcess(std::vector<std::string> command)
    : child_({.command = std::move(command), .channel = kChannelDescriptor}) {}

bool WorkerProcess::is_usable() { return !is_in_call_ && !child_.poll(POLLIN, {}); }

Response WorkerProcess::call(const Request& request) {
  is_in_call_ = true;
  deadline_ = TimePoint::clock::now() + request.timeout;
  std::string header = request.header.dump();
  FrameSizes sizes = {static_cast<std::uint32_t>(header.size()),
                      static_cast<std::uint32_t>(request.payload.size())};
  send(std::string(reinterpret_cast<const char*>(&sizes), sizeof sizes) + header,
       request.descriptor,
       request);
  send(request.payload, -1, request);

  std::memcpy(&sizes, receive(sizeof sizes, request).data(), sizeof sizes);
  if (sizes.header > kFrameHeaderBytesMax || sizes.payload > kFramePayloadBytesMax) {
    throw WorkerLost("sent an oversized frame");
  }
  header = receive(sizes.header, request);
  Response response;
  try {
    response.header = formats::parse_strict_json(header, "the header");
  } catch (const Error&) {
    throw WorkerLost("sent a malformed frame");
  }
  response.payload = receive(sizes.payload, request);
  is_in_call_ = false;
  is_exhausted_ = is_exhausted_ || response.is_out_of_memory();
  return response;
}

void WorkerProcess::await(short events, const Request& request) {
  do {
    const TimePoint now = TimePoint::clock::now();
    const bool is_cancelled = request.stop.stop_requested();
    if (is_cancelled) {
      deadline_ = std::min<TimePoint>(deadline_, now + request.grace);
    }
    if (now >= deadline_) {
      child_.kill();
      if (is_cancelled) {
        throw Error(ErrorCode::kCancelled, "the operation was cancelled");
      }
      throw WorkerLost(fmt::format("did not respond within {:g} s", to_seconds(request.timeout)),
                       WorkerLost::Cause::kTimeout);
    }
  } while (!child_.poll(events, kStopCheckInterval));
}

std::size_t WorkerProcess::transferred(ssize_t result) {
  if (result == 0 || (result < 0 && errno != EAGAIN && errno != EINTR)) {
    throw lost_by(child_.finish());
  }
  return result < 0 ? 0 : static_cast<std::size_t>(result);
}

void WorkerProcess::send(std::string_view bytes, int descriptor, const Request& request) {
  for (std::size_t sent = 0; sent < bytes.size();) {
    await(POLLOUT, request);
    sent +=
        transferred(send_some(child_.channel(), bytes.substr(sent), sent == 0 ? descriptor : -1));
  }
}

std::string WorkerProcess::receive(std::size_t size, const Request& request) {
  std::string bytes(size, '\0');
  for (std::size_t filled = 0; filled < size;) {
    await(POLLIN, request);
    filled += transferred(::recv(child_.channel(), &bytes[filled], size - filled, MSG_DONTWAIT));
  }
  return bytes;
}

}  // namespace gradmill::worker
