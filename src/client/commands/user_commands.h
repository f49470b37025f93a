// The users of the page and the HTTP API.
#pragma once

#include <span>

#include "client/request/verb.h"

namespace gradmill::client {

/// What can be done with the noun `user`.
[[nodiscard]] std::span<const Verb> user_verbs();

}  // namespace gradmill::client
