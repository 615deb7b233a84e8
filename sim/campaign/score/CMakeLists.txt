wringer_library(
  sim_score
  SOURCES
    score.cc
    score_board.cc
    score_text.cc
  DEPS
    sim_sweep)
