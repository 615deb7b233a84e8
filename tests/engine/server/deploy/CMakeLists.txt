wringer_test(
  engine_deploy_test
  SOURCES files_test.cc plan_test.cc
  DEPS engine_deploy)
