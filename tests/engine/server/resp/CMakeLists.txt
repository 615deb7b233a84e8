wringer_test(engine_resp_test SOURCES resp_test.cc DEPS engine_resp)
