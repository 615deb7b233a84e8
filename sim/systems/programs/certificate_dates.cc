#include "sim/systems/programs/certificate_dates.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"
#include "reports/history/utf8.h"
#include "sim/linux/guests.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/systems/programs/containers.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

// Each run repeats the search, and this many take a few milliseconds.
constexpr std::size_t kMaxEntriesPerPath = 1000;
// A key and its chain have about 10 KiB. A bundle of the public authorities has
// 200 KiB, and its newest members do not matter.
constexpr std::uintmax_t kMaxFileBytes = 32 << 10;

// The certificate that becomes valid last.
struct Newest {
  absl::CivilSecond not_before{};
  std::string file{};
};

void ReadCertificates(const std::string& file, Slice text, Newest* newest) {
  if (!absl::StrContains(text, "-----BEGIN CERTIFICATE-----")) return;
  BIO* const input = ::BIO_new_mem_buf(text.data(), int(text.size()));
  // The default would ask for a password on the terminal.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  while (X509* const certificate =
             ::PEM_read_bio_X509(input, nullptr, no_password, nullptr)) {
    std::tm at{};
    if (::ASN1_TIME_to_tm(::X509_get0_notBefore(certificate), &at) == 1) {
      const absl::CivilSecond from(at.tm_year + 1900, at.tm_mon + 1, at.tm_mday,
                                   at.tm_hour, at.tm_min, at.tm_sec);
      if (from > newest->not_before) *newest = {from, file};
    }
    ::X509_free(certificate);
  }
  ::ERR_clear_error();
  ::BIO_free(input);
}

// Breadth first, and in the order of names.
void ReadCertificatesUnder(const std::string& top, Newest* newest) {
  namespace fs = std::filesystem;
  std::vector<std::string> paths = {top};
  for (std::size_t i = 0; i < paths.size() && i < kMaxEntriesPerPath; ++i) {
    const std::string path = paths[i];
    std::error_code error;
    if (fs::is_regular_file(path, error)) {
      // The kernel's files, whose reads may block, have the size 0.
      const std::uintmax_t size = fs::file_size(path, error);
      if (size > 0 && size <= kMaxFileBytes)
        ReadCertificates(path, ReadText(path), newest);
    } else if (paths.size() < kMaxEntriesPerPath &&
               (i == 0 || !fs::is_symlink(path, error))) {
      StringSet entries;
      for (const auto& entry : fs::directory_iterator(path, error))
        entries.insert(entry.path());
      paths.insert(paths.end(), entries.begin(), entries.end());
    }
  }
}

}  // namespace

absl::Status CheckCertificateDates(const Scenario& scenario) {
  const ProgramsSpec& spec = ProgramsSpecOf(scenario);
  // A bundle repeats a run that has passed this check.
  if (spec.start_date || spec.bundle) return absl::OkStatus();
  Newest newest;
  for (const FileSpec& file : spec.files)
    ReadCertificates("/files/" + file.name, file.text, &newest);
  const guest::HostView view = HostViewOf(scenario);
  for (const std::string& path : NamedHostPaths(scenario))
    ReadCertificatesUnder(view.RealPath(path), &newest);
  absl::CivilSecond start;
  if (!absl::ParseLenientCivilTime(kDefaultStartDate, &start) ||
      newest.not_before <= start) {
    return absl::OkStatus();
  }
  const absl::CivilDay day(newest.not_before);
  return absl::InvalidArgumentError(absl::StrCat(
      "the certificate ", reports::PrintableText(newest.file),
      " becomes valid on ", absl::FormatCivilTime(day),
      ", but the clocks start on ", kDefaultStartDate, guest::kAdvicePrefix,
      "write start_date = \"", absl::FormatCivilTime(day + 1),
      "\" at the top of the scenario"));
}

}  // namespace wringer::sim
