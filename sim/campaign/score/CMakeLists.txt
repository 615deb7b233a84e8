wringer_library(
  sim_score
  SOURCES
    score_board.cc
  DEPS
    sim_sweep)
