wringer_test(sim_net_test SOURCES link_fault_test.cc network_test.cc DEPS sim_net)
