#include "client/request/program_name.h"

namespace gradmill::client {

const std::string& program_name() {
  static const std::string name = "gradmill";
  return name;
}

}  // namespace gradmill::client
