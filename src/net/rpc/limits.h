// Size limits and timeouts that bound the resources a peer can consume.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

namespace gradmill::rpc {

/// The maximum size in bytes of a Thrift frame, and therefore of a message, in either direction.
inline constexpr std::int32_t kFrameBytesMax = 8 << 20;
/// The maximum size in bytes of a received string or binary field.
inline constexpr std::int32_t kStringBytesMax = 8 << 20;
/// The maximum number of elements in a received list, set or map.
inline constexpr std::int32_t kContainerElementsMax = 65'536;
/// The maximum nesting depth of received structs.
inline constexpr std::int32_t kRecursionMax = 32;
/// The maximum size in bytes of the blob chunk transferred by one call.
inline constexpr std::int32_t kBlobChunkBytesMax = 4 << 20;
/// The size of the largest blob that can be transferred.
inline constexpr std::uint64_t kBlobBytesMax = std::uint64_t{4} << 30U;
/// The initial chunk size of a blob transfer, in bytes. It is also the minimum on a slow network.
inline constexpr std::int32_t kBlobChunkBytesMin = 1 << 20;
/// The maximum size in bytes of a buffer that a connection retains between messages. Larger buffers
/// are charged to the memory budget and freed after use.
inline constexpr std::uint32_t kRetainedBufferBytesMax = 64 << 10;
/// The memory budget in bytes for large messages, shared by all connections of a server or client.
/// When it is exhausted, a message waits for memory until its deadline (backpressure).
inline constexpr std::uint64_t kMessageBytesMax = std::uint64_t{256} << 20;
/// The grace period before a slow transfer may be aborted to free its memory for other messages.
inline constexpr std::chrono::milliseconds kSlowTransferGracePeriod{200};

/// The base time allowed for sending or receiving one RPC message. Steady progress extends the
/// deadline.
inline constexpr std::chrono::milliseconds kFrameDeadline{5'000};
/// The minimum throughput at which a transfer's deadline keeps being extended. Large messages thus
/// succeed on slow networks, unless other callers are waiting for their memory.
inline constexpr std::uint64_t kBytesPerSecondMin = 25'000;
/// How long a server keeps an idle connection open.
inline constexpr std::chrono::milliseconds kIdleTimeout{30'000};
/// How long a client waits for a connection to be established.
inline constexpr std::chrono::milliseconds kConnectTimeout{2'000};
/// How long sent data may stay unacknowledged before the connection fails (TCP_USER_TIMEOUT).
inline constexpr std::chrono::milliseconds kTcpUserTimeout{10'000};
/// The delay before a server retries accepting connections after running out of resources.
inline constexpr std::chrono::milliseconds kAcceptRetryPause{50};
/// How long a new connection, or a message in transit, is protected from eviction.
inline constexpr std::chrono::milliseconds kEvictionGracePeriod{1'000};
/// How long a server waits for the thread of an evicted connection to finish.
inline constexpr std::chrono::milliseconds kEvictionTimeout{500};
/// The number of connections by which a server may exceed its limit while evicted ones are closing.
inline constexpr int kClosingClientsMax = 4;
/// How long Server::stop lets calls in progress finish.
inline constexpr std::chrono::milliseconds kDrainTimeout{3'000};

/// The listen() backlog: the number of connections that the kernel queues until they are accepted.
inline constexpr int kListenBacklog = 1'024;
/// The default limit on a server's concurrent connections.
inline constexpr int kClientsMax = 256;
/// The error text sent to a client that exceeds the connection limit. Clients match it exactly.
inline constexpr std::string_view kTooManyClients = "too many clients at a time";
/// The error text sent when the message memory budget is exhausted. Clients match it exactly, so it
/// is part of the wire protocol.
inline constexpr std::string_view kMessageBudgetExhausted =
    "the server is at its memory limit for concurrent messages";
/// The number of file descriptors that a server leaves for the rest of the process, capped at half
/// of the process's limit.
inline constexpr int kReservedDescriptors = 64;

}  // namespace gradmill::rpc
