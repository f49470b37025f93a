// Entry point of the command-line client, which is installed as `gradmill` and `client`.

#include "client/composition.h"

int main(int argc, char** argv) { return gradmill::client::run_client(argc, argv); }
