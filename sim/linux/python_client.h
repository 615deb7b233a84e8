// The Python module that helps to write a command client.
#ifndef WR_SIM_LINUX_PYTHON_CLIENT_H_
#define WR_SIM_LINUX_PYTHON_CLIENT_H_

namespace wringer::sim::guest {

// Its name and its text, for GuestOptions::files. The build generates the text
// from wringer_client.py.
inline constexpr char kPythonClientName[] = "wringer_client.py";
extern const char kPythonClientText[];

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_PYTHON_CLIENT_H_
