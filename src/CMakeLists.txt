# The libraries and their components; see cmake/Components.cmake. tests/layering.sh checks the dependencies between
# the directories inside them. Split a component when it takes more than 7 % of the build (scripts/bench --build).
set_property(GLOBAL PROPERTY GLOBAL_DEPENDS_NO_CYCLES ON)

set(headers <algorithm> <array> <chrono> <condition_variable> <deque> <filesystem> <fstream> <functional> <future>
    <map> <memory> <mutex> <optional> <random> <set> <span> <sstream> <thread> <variant> <fmt/format.h>
    <nlohmann/json.hpp>)
gradmill_precompile(gradmill_headers_WARM FLAGS ${GRADMILL_WARM_FLAGS} LINK fmt::fmt HEADERS ${headers})

gradmill_library(base LINK fmt::fmt nlohmann_json::nlohmann_json Threads::Threads HOT all)
gradmill_library(ml USES base HOT training fits trees boosting WARM learners)
gradmill_library(model USES ml HOT rows WARM files jobs schema)
gradmill_library(blob USES base COLD stores)
gradmill_library(pipeline USES model blob HOT prediction WARM training partitions COLD exchange)

# Only the libraries from here on may depend on Thrift, and so use this header.
gradmill_precompile(gradmill_headers_COLD FLAGS ${GRADMILL_COLD_FLAGS} LINK fmt::fmt gradmill_wire_types
                    HEADERS ${headers} <wire/CoordinatorService.h> <wire/client_types.h> <wire/web_types.h>)

gradmill_library(common USES model LINK gradmill_wire_types HOT wire COLD program)
gradmill_library(http USES common HOT server)
gradmill_library(rest USES pipeline http HOT routes COLD documents)
gradmill_library(model_server USES rest COLD all)
gradmill_library(node USES pipeline common WARM all)
gradmill_library(client USES pipeline common COLD support)
gradmill_library(cli USES client model_server COLD commands)
gradmill_library(coordinator USES rest HOT serving WARM scheduler COLD service store api program)

add_subdirectory(base)
add_subdirectory(blob)
add_subdirectory(ml)
add_subdirectory(base/formats)
add_subdirectory(table)
add_subdirectory(worker)
add_subdirectory(model)
add_subdirectory(model/exchange)
add_subdirectory(protocol)
add_subdirectory(model/evaluation)
add_subdirectory(job)
add_subdirectory(pipeline)
add_subdirectory(api)
add_subdirectory(net/faults)
add_subdirectory(net/rpc)
add_subdirectory(net/http)
add_subdirectory(net/pki)
add_subdirectory(wire)
add_subdirectory(base/program)
add_subdirectory(serving/rest)
add_subdirectory(serving/model_server)
add_subdirectory(coordinator)
add_subdirectory(compute_node)
add_subdirectory(client)
