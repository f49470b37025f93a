// Trains a model on a cluster and registers it there.
#include <iostream>

#include <gradmill/client.h>
#include <gradmill/gradmill.h>

int main(int argc, char** argv) try {
  if (argc != 4) {
    std::cerr << "usage: train_on_cluster HOST:PORT TABLE MODEL_NAME\n";
    return 2;
  }
  const gradmill::Client cluster({.coordinators = {argv[1]}});
  const gradmill::TrainResult result = cluster.train(gradmill::Dataset::read(argv[2]));
  std::cout << cluster.register_model(argv[3], result.model) << '\n';
  return 0;
} catch (const gradmill::Error& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
