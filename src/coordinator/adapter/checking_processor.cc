#include "coordinator/adapter/checking_processor.h"

#include <cstdint>

namespace gradmill::coordinator {
namespace {

using apache::thrift::protocol::TProtocol;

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
    if (may_call(*rule, refusal)) {
      if (const std::shared_ptr<void> place = calls_.take(handler_.party_of(method))) {
        return CoordinatorServiceProcessor::dispatchCall(in, out, method, sequence, context);
      }
      refusal.unavailable.message =
          "too many calls of yours are under way (the coordinator's --max-clients); try again";
      refusal.__isset.unavailable = true;
    }
    in->skip(apache::thrift::protocol::T_STRUCT);
    in->readMessageEnd();
    in->getTransport()->readEnd();
    out->writeMessageBegin(method, apache::thrift::protocol::T_REPLY, sequence);
    refusal.write(out);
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
