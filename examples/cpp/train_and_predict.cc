// Trains a model on one table, saves it, and predicts the rows of another table.
#include <iostream>

#include <gradmill/gradmill.h>

int main(int argc, char** argv) try {
  if (argc != 4) {
    std::cerr << "usage: train_and_predict TRAIN.csv NEW.csv MODEL.safetensors\n";
    return 2;
  }
  const gradmill::TrainOptions options = {
      .values = {{"task", "classification"}, {"preset", "fast"}}};
  const gradmill::Model model = gradmill::train(gradmill::Dataset::read(argv[1]), options).model;
  std::cerr << "validation accuracy: " << model.metrics().at("accuracy") << '\n';
  model.save(argv[3]);

  const gradmill::PredictionResult result = model.predict(model.read(argv[2]));
  for (std::size_t row = 0; row < result.rows; ++row) {
    const int index = result.classes[row];
    std::cout << (index < 0 ? result.errors.at(row) : model.labels()[index]) << '\n';
  }
} catch (const gradmill::Error& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
