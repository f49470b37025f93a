#include "coordinator/adapter/checking_processor.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

namespace gradmill::coordinator {
namespace {

using apache::thrift::protocol::TProtocol;

/// The IDL gives Unavailable another number in these calls than in all others.
constexpr std::array<std::string_view, 6> kNumberedAsSubmitJob = {
    "submitJob", "setScheduling", "collectGarbage", "join", "addNode", "putBlob"};

template <class Result>
void write_no_place(TProtocol* out) {
  Result result;
  result.unavailable.message =
      "too many concurrent requests from this client (the coordinator's --max-clients); try again";
  result.__isset.unavailable = true;
  result.write(out);
}

class CheckingProcessor final : public wire::CoordinatorServiceProcessor {
 public:
  CheckingProcessor(const std::shared_ptr<CheckedHandler>& handler, FairPlaces& calls)
      : CoordinatorServiceProcessor(handler), handler_(*handler), calls_(calls) {}

 private:
  bool dispatchCall(TProtocol* in,
                    TProtocol* out,
                    const std::string& method,
                    std::int32_t sequence,
                    void* context) override {
    const CallRule* const rule = rule_of(method);
    if (rule == nullptr) {  // Thrift answers that there is no call of this name, the empty one.
      return CoordinatorServiceProcessor::dispatchCall(in, out, "", sequence, context);
    }
    wire::CoordinatorService_hello_result refusal;
    const bool is_allowed = may_call(*rule, refusal);
    if (is_allowed) {
      if (const std::shared_ptr<void> place = calls_.take(handler_.party_of(method))) {
        return CoordinatorServiceProcessor::dispatchCall(in, out, method, sequence, context);
      }
    }
    in->skip(apache::thrift::protocol::T_STRUCT);
    in->readMessageEnd();
    in->getTransport()->readEnd();
    out->writeMessageBegin(method, apache::thrift::protocol::T_REPLY, sequence);
    if (!is_allowed) {
      refusal.write(out);
    } else if (std::ranges::count(kNumberedAsSubmitJob, method) > 0) {
      write_no_place<wire::CoordinatorService_submitJob_result>(out);
    } else {
      write_no_place<wire::CoordinatorService_hello_result>(out);
    }
    out->writeMessageEnd();
    out->getTransport()->writeEnd();
    out->getTransport()->flush();
    return true;
  }

  /// If the caller may not make the call, `refusal` is what he is answered in place of its result:
  /// all calls number these exceptions alike, so that the answer of one stands for any.
  [[nodiscard]] bool may_call(const CallRule& rule,
                              wire::CoordinatorService_hello_result& refusal) const {
    try {
      handler_.check(rule);
      return true;
    } catch (const wire::InvalidRequest& invalid) {
      refusal.invalid = invalid;
      refusal.__isset.invalid = true;
    } catch (const wire::NotAllowed& refused) {
      refusal.refused = refused;
      refusal.__isset.refused = true;
    }
    return false;
  }

  const CheckedHandler& handler_;
  FairPlaces& calls_;
};

}  // namespace

std::shared_ptr<apache::thrift::TProcessor> make_checking_processor(
    const std::shared_ptr<CheckedHandler>& handler, FairPlaces& calls) {
  return std::make_shared<CheckingProcessor>(handler, calls);
}

}  // namespace gradmill::coordinator
