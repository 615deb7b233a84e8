// The errors of a command as JSON.
//
// Errors are printed as text on stderr. With --json, the calling program reads
// only stdout. So if the command wrote no result, stdout gets one document
// (format wringer-error-1) with every error and warning.
#ifndef WR_SIM_CLI_ERRORS_H_
#define WR_SIM_CLI_ERRORS_H_

#include <string>
#include <vector>

#include "engine/settings/diagnostic.h"
#include "reports/history/json_writer.h"

namespace wringer::cli {

// Remembers what was printed on stderr, for ErrorsJson.
void RememberError(settings::Diagnostic error);
// Remembers that stdout has a result.
void RememberOutput();

// The document for stdout, with a line break; "" if stdout has a result already
// or if there was no error. `code`: the exit code of the command.
std::string ErrorsJson(int code);

// An array of objects, with the place in a file where there is one.
void WriteDiagnostics(const std::vector<settings::Diagnostic>& diagnostics,
                      reports::JsonWriter* json);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_ERRORS_H_
