// Converts common types and errors to and from Thrift. Decoding validates every field, and throws
// Error(kInvalidInput) naming an invalid one.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <new>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include <wire/common_types.h>

#include "base/address.h"
#include "base/blob.h"
#include "base/error.h"
#include "ml/training_config.h"
#include "protocol/not_durable.h"
#include "protocol/not_leader.h"
#include "protocol/task.h"

namespace gradmill::wire {

[[nodiscard]] std::string to_wire(const gradmill::Digest& digest);
[[nodiscard]] gradmill::Digest digest_from(const std::string& bytes, const char* field);
/// Like digest_from(), but returns a zero digest if `bytes` is empty.
[[nodiscard]] gradmill::Digest digest_or_none(const std::string& bytes, const char* field);

[[nodiscard]] BlobRef to_wire(const gradmill::BlobRef& blob);
[[nodiscard]] gradmill::BlobRef blob_from(const BlobRef& blob, const char* field);

[[nodiscard]] TrainingConfig to_wire(const ml::TrainingConfig& rule);
[[nodiscard]] ml::TrainingConfig rule_from(const TrainingConfig& rule);

[[nodiscard]] Fence to_wire(const gradmill::Fence& fence);
[[nodiscard]] gradmill::Fence fence_from(const Fence& fence);

/// Validates an idempotency key.
[[nodiscard]] std::string call_from(const std::string& call_id);

/// Converts a Thrift integer, which must be in the range of `To`.
template <class To, class From>
[[nodiscard]] To unsigned_from(From value, const char* field) {
  if (value < 0 ||
      static_cast<std::uint64_t>(value) > static_cast<std::uint64_t>(static_cast<To>(-1))) {
    throw invalid_input(std::string(field) + " is out of range");
  }
  return static_cast<To>(value);
}

/// Decodes a duration from 0 to kMillisecondsMax.
[[nodiscard]] std::chrono::milliseconds milliseconds_from(std::int64_t value, const char* field);

/// Decodes a Unix time in milliseconds, from 0 to kMillisecondsMax.
[[nodiscard]] std::int64_t time_from(std::int64_t value, const char* field);

/// About 30,000 years, so that sums of times do not overflow.
inline constexpr std::int64_t kMillisecondsMax = 1'000'000'000'000'000;

/// Decodes an optional validation error, which must be finite and non-negative.
[[nodiscard]] std::optional<double> error_from(bool given, double value);

/// Decodes a node's address.
[[nodiscard]] Address address_from(const std::string& host, std::int32_t port);

/// Maps a C++ enumeration to a Thrift enumeration.
template <class Ours, class Theirs, std::size_t kSize>
using EnumTable = std::array<std::pair<Ours, Theirs>, kSize>;

/// Encodes `value`, as UNKNOWN if `table` lacks it.
template <class Ours, class Theirs, std::size_t kSize>
[[nodiscard]] Theirs to_wire(Ours value, const EnumTable<Ours, Theirs, kSize>& table) {
  for (const auto& [ours, theirs] : table) {
    if (ours == value) {
      return theirs;
    }
  }
  return Theirs{};
}

/// Decodes `value`, which must be in `table`.
template <class Ours, class Theirs, std::size_t kSize>
[[nodiscard]] Ours enum_from(Theirs value,
                             const EnumTable<Ours, Theirs, kSize>& table,
                             const char* field) {
  static_assert(std::is_same_v<std::underlying_type_t<Theirs>, std::int32_t>,
                "whatever number a peer sends must be a value; see thrift/CMakeLists.txt");
  for (const auto& [ours, theirs] : table) {
    if (theirs == value) {
      return ours;
    }
  }
  throw invalid_input(std::string(field) + " is unknown");
}

/// Fills a getBlob response with the requested chunk, which must start within `blob`.
void fill_chunk(GetBlobResponse& response, const GetBlobRequest& request, const Blob& blob);

/// Throws Error(kInvalidInput) if the protocol version of `peer` differs from this program's.
void check_version(std::int32_t theirs, const std::string& peer);

/// Creates an IDL exception.
template <class Exception>
[[nodiscard]] Exception with_message(const std::string& message) {
  Exception exception;
  exception.message = message;
  return exception;
}

/// Creates the exception for a change that is accepted but not yet durable.
[[nodiscard]] inline Unavailable not_durable_yet(const std::string& message) {
  auto exception = with_message<Unavailable>(message);
  exception.accepted = true;
  return exception;
}

/// Creates the exception for a call that ran out of memory.
[[nodiscard]] inline Unavailable out_of_memory() {
  auto exception = with_message<Unavailable>("out of memory; try again later");
  exception.lacks_memory = true;
  return exception;
}

/// Convert between an Error and an InvalidRequest, keeping the diagnostic. `peer` is a prefix for
/// the message.
[[nodiscard]] InvalidRequest invalid_request(const Error& error);
[[nodiscard]] Error error_from(const std::string& peer, const InvalidRequest& invalid);

/// Runs a request handler, converting Error and std::bad_alloc to IDL exceptions.
template <class Work>
auto translate(const Work& work) {
  try {
    return work();
  } catch (const NotDurableYet& waiting) {
    throw not_durable_yet(waiting.what());
  } catch (const Error& error) {
    switch (error.code()) {
      case ErrorCode::kUnavailable:
      case ErrorCode::kUnreachable:
        throw with_message<Unavailable>(error.what());
      case ErrorCode::kNotFound:
        throw with_message<NotFound>(error.what());
      case ErrorCode::kFailed:
        throw with_message<Internal>(error.what());
      case ErrorCode::kNotAllowed:
        throw with_message<NotAllowed>(error.what());
      default:
        throw invalid_request(error);
    }
  } catch (const std::bad_alloc&) {
    throw out_of_memory();
  }
}

/// Truncates a peer's message and escapes its control characters.
[[nodiscard]] std::string message_from(const std::string& message);

/// Runs a remote call, converting IDL exceptions to Error with `peer` as the message prefix.
template <class Call>
auto untranslate(const std::string& peer, const Call& call) {
  try {
    return call();
  } catch (const InvalidRequest& invalid) {
    throw error_from(peer, invalid);
  } catch (const Unavailable& unavailable) {
    if (unavailable.__isset.leader) {
      throw NotLeader(peer + message_from(unavailable.message), message_from(unavailable.leader));
    }
    if (unavailable.accepted) {
      throw NotDurableYet(peer + message_from(unavailable.message));
    }
    if (unavailable.lacks_memory) {
      throw PeerOutOfMemory(peer + message_from(unavailable.message));
    }
    throw Error(ErrorCode::kUnavailable, peer + message_from(unavailable.message));
  } catch (const NotFound& missing) {
    throw Error(ErrorCode::kNotFound, peer + message_from(missing.message));
  } catch (const NotAllowed& refused) {
    throw Error(ErrorCode::kNotAllowed, peer + message_from(refused.message));
  } catch (const Internal& internal) {
    throw Error(ErrorCode::kFailed, peer + message_from(internal.message));
  }
}

}  // namespace gradmill::wire
