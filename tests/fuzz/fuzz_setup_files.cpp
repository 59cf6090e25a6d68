// The files that an operator edits beside the cluster file, haproxy.cfg and backup.env, and a machine's answer to `inkmesh apply`.
#include <algorithm>
#include <string>
#include <vector>

#include "cli/apply/apply_plan.h"
#include "cli/apply/root_dialogue.h"
#include "cli/backup/nightly_settings.h"
#include "cli/init/balancer_text.h"
#include "cli/init/cluster_text.h"
#include "cli/init/text_lines.h"
#include "target.h"

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  using namespace inkmesh;
  using namespace cli::setup;
  const std::string text(fuzz::text_of(bytes, size));

  // The operator's lines all stay, in their order.
  std::vector<std::string> added;
  const Lines mended = split_lines(with_safe_defaults(text, added));
  auto next = mended.begin();
  for (const std::string& line : split_lines(text)) {
    next = std::find(next, mended.end(), line);
    fuzz::expect(next++ != mended.end());
  }
  if (const auto listed = with_servers(text, {{"ws1", "10.0.0.7", {"10.0.0.7", 8081}, {}}}, {}))
    fuzz::expect(listed->find("10.0.0.7:8081") != std::string::npos);
  name_in_balancer_file(text);

  with_entry(behind_nat(text, "10.0.0.7"), "- id: ws2\n");
  with_proxy(text, "10.0.0.2/32");
  MachineFacts::parse(text);
  // No output of a machine gets both the script and the password.
  RootDialogue dialogue("SCRIPT", [](unsigned /*refused*/) { return "PASSWORD"; });
  cli::Outcome printed{0, false, text, text};
  const std::string sent = dialogue.reply(printed).input;
  fuzz::expect(sent.find(dialogue.has_begun() ? "PASSWORD" : "SCRIPT") == std::string::npos);
  const cli::NightlySettings settings(cli::parse_environment_file(text));
  fuzz::expect(!settings.mistake.empty() || (settings.keep_days > 0 && settings.time_limit.count() >= 0));
  return 0;
}
