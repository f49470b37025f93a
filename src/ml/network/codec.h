// Serialises a network's fit and data. Decoders throw Error(kInvalidInput) for malformed bytes.
#pragma once

#include <string>
#include <string_view>

#include "ml/network/fit.h"

namespace gradmill::ml {

template <class T>
struct NetworkCodec {
  /// The result satisfies is_intact_checkpoint().
  [[nodiscard]] static std::string encode_fit(const NetworkFit<T>& fit);
  /// Returns whether the header of `bytes` announces a fit that computes in T.
  [[nodiscard]] static bool is_fit(std::string_view bytes);
  /// Also applies check_network_fit().
  [[nodiscard]] static NetworkFit<T> decode_fit(std::string_view bytes);

  [[nodiscard]] static std::string encode_data(const NetworkData<T>& data);
  /// Returns unchecked views into `bytes`, which must be aligned to 8 bytes.
  [[nodiscard]] static NetworkData<T> decode_data(std::string_view bytes);
};

extern template struct NetworkCodec<float>;
extern template struct NetworkCodec<double>;

}  // namespace gradmill::ml
