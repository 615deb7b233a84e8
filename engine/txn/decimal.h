// Exact sums of decimal numbers in text, for the Redis command INCRBYFLOAT.
// Every replica must get the same text, so this uses no floating point.
#ifndef WR_ENGINE_TXN_DECIMAL_H_
#define WR_ENGINE_TXN_DECIMAL_H_

#include <optional>
#include <string>

#include "engine/base/slice.h"

namespace wringer::txn {

// The numbers may have a sign, a fraction and an exponent, such as "-1.5e3". At
// most 17 digits of a fraction are used. Returns nullopt if an argument is not
// such a number, or is 10^20 or more in magnitude.
std::optional<std::string> SumOfDecimals(Slice a, Slice b);

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_DECIMAL_H_
