// The functions that blob/http_client.cc uses; see original.h. It calls no others once
// curl_global_init() has failed.
#include <cstdarg>

#include <curl/curl.h>

#include "client/delay_load/original.h"

using gradmill::delay_load::original;

CURLcode curl_global_init(long flags) {
  const auto function = original<curl_global_init>(__func__);
  return function == nullptr ? CURLE_FAILED_INIT : function(flags);
}

const char* curl_easy_strerror(CURLcode code) {
  const auto function = original<curl_easy_strerror>(__func__);
  return function == nullptr ? "cannot load " GRADMILL_SONAME "; install that library"
                             : function(code);
}

CURL* curl_easy_init() { return original<curl_easy_init>(__func__)(); }

void curl_easy_reset(CURL* curl) { original<curl_easy_reset>(__func__)(curl); }

void curl_easy_cleanup(CURL* curl) { original<curl_easy_cleanup>(__func__)(curl); }

CURLcode curl_easy_perform(CURL* curl) { return original<curl_easy_perform>(__func__)(curl); }

// The last argument of the next two is a pointer or a 64-bit integer, which are passed alike. The
// parentheses keep curl's macros from expanding.
static_assert(sizeof(void*) == sizeof(curl_off_t));
// Curl's declarations put an enumeration before the ellipsis. It has the size of its promoted type.
#pragma GCC diagnostic ignored "-Wvarargs"

CURLcode(curl_easy_setopt)(CURL* curl, CURLoption option, ...) {
  std::va_list arguments;
  va_start(arguments, option);
  void* const value = va_arg(arguments, void*);
  va_end(arguments);
  return original<curl_easy_setopt>(__func__)(curl, option, value);
}

CURLcode(curl_easy_getinfo)(CURL* curl, CURLINFO info, ...) {
  std::va_list arguments;
  va_start(arguments, info);
  void* const result = va_arg(arguments, void*);
  va_end(arguments);
  return original<curl_easy_getinfo>(__func__)(curl, info, result);
}

CURLHcode curl_easy_header(
    CURL* easy, const char* name, size_t index, unsigned origin, int request, curl_header** hout) {
  return original<curl_easy_header>(__func__)(easy, name, index, origin, request, hout);
}

curl_slist* curl_slist_append(curl_slist* list, const char* data) {
  return original<curl_slist_append>(__func__)(list, data);
}

void curl_slist_free_all(curl_slist* list) { original<curl_slist_free_all>(__func__)(list); }
