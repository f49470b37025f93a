#include "coordinator/adapter/checking_processor.h"

#include <cstdint>
#include <string>

namespace gradmill::coordinator {
namespace {

using apache::thrift::protocol::TProtocol;

class CheckingProcessor final : public wire::CoordinatorServiceProcessor {
 public:
  CheckingProcessor(const std::shared_ptr<CheckedHandler>& handler, ByteBudget& calls)
      : CoordinatorServiceProcessor(handler), handler_(*handler), calls_(calls) {}

 private:
  bool dispatchCall(TProtocol* in,
                    TProtocol* out,
                    const std::string& method,
                    std::int32_t sequence,
                    void* context) override {
    const CallRule* const rule = rule_of(method);
    if (rule == nullptr) {  // Let Thrift report an unknown method.
      return CoordinatorServiceProcessor::dispatchCall(in, out, "", sequence, context);
    }
    // The exceptions have the same field ids in every call, so one result type serves for all.
    wire::CoordinatorService_hello_result refusal;
    if (may_call(*rule, refusal)) {
      if (const std::shared_ptr<void> place = calls_.try_take_one(handler_.party_of(method))) {
        return CoordinatorServiceProcessor::dispatchCall(in, out, method, sequence, context);
      }
      refusal.unavailable.message =
          "too many concurrent requests from this client (the coordinator's --max-clients); "
          "try again";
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

  /// Returns whether the call is allowed, and otherwise sets `refusal`.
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
  ByteBudget& calls_;
};

}  // namespace

std::shared_ptr<apache::thrift::TProcessor> make_checking_processor(
    const std::shared_ptr<CheckedHandler>& handler, ByteBudget& calls) {
  return std::make_shared<CheckingProcessor>(handler, calls);
}

}  // namespace gradmill::coordinator
