// The program `wringer`.
#include "sim/cli/command_line.h"

int main(int argc, char** argv) {
  return wringer::cli::Main(argc, argv, wringer::cli::Commands::kAll);
}
