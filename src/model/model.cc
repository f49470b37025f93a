#include "model/model.h"

#include <utility>

#include "model/ensemble_model.h"
#include "model/pretrained_model.h"

namespace gradmill::model {

std::shared_ptr<const Model> load_model(const formats::ModelFile& file,
                                        const std::string& name,
                                        Probabilities probabilities) {
  Signature signature = Signature::of(file, name);
  if (file.backbone) {
    return load_pretrained(file, std::move(signature));
  }
  return load_ensemble(file, std::move(signature), probabilities);
}

std::shared_ptr<const Model> load_served_model(const SharedBytes& file) {
  return load_model(
      formats::decode_model(file, "the model"), "the model", Probabilities::kAsServed);
}

}  // namespace gradmill::model
