// Visiting variants.
#pragma once

namespace gradmill {

/// Combines lambdas into an overload set for std::visit.
template <class... F>
struct Overload : F... {
  using F::operator()...;
};
template <class... F>
Overload(F...) -> Overload<F...>;

}  // namespace gradmill
