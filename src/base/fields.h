// Lets a type list its fields once, for both directions of json_codec.h and binary_codec.h.
//
// The codecs find one of these functions in the type's namespace:
//   visit_fields(value, field)  calls field(key, member) for each member;
//   as_tuple(value)             ties the members of a small or numerous value;
//   enum_names(value)           returns the names of an enumeration, in order of value.
#pragma once

#include <concepts>
#include <tuple>
#include <type_traits>

#include "base/blob.h"

namespace gradmill {

/// Matches U and const U.
template <class T, class U>
concept MaybeConst = std::same_as<std::remove_const_t<T>, U>;

auto as_tuple(MaybeConst<BlobRef> auto& ref) { return std::tie(ref.digest, ref.bytes); }

}  // namespace gradmill
