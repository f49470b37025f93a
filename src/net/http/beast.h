// Configures and includes Boost.Beast. It is slow to compile, so only this directory uses it.
#pragma once

// Debian 12's Beast uses std::aligned_storage, which C++23 deprecates.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
#include <boost/version.hpp>

// Since Boost 1.81, Beast's string_view converts to and from the standard one.
#if BOOST_VERSION < 108100
#define BOOST_BEAST_USE_STD_STRING_VIEW
#endif
// No Asio handler runs here, and ThreadSanitizer does not support the fences that surround them.
#define BOOST_ASIO_DISABLE_FENCED_BLOCK

#include <boost/asio/io_context.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/websocket/stream.hpp>
#pragma GCC diagnostic pop

namespace gradmill::http {

namespace asio = boost::asio;
namespace beast = boost::beast;
using beast::error_code;

}  // namespace gradmill::http
