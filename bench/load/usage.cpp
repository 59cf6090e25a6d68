#include "load/usage.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <ctime>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>

#include "generator/clock.h"
#include "load/scan.h"

namespace inkmesh::bench {
namespace {

/// In cores. Above it, the generator may be the bottleneck.
constexpr double kBusyMax = 0.8;
/// The unit of /proc/diskstats, for every device.
constexpr std::uint64_t kSectorBytes = 512;

std::vector<std::string> loop_threads(pid_t pid) {
  std::vector<std::string> loops;
  for (const auto& thread : std::filesystem::directory_iterator("/proc/" + std::to_string(pid) + "/task")) {
    std::string name;
    std::getline(std::ifstream(thread.path() / "comm"), name);
    if (name == "loop") loops.push_back(thread.path());
  }
  return loops;
}

/// 0 if the thread has ended.
std::uint64_t thread_cpu_ns(const std::string& thread) {
  std::uint64_t cpu_ns = 0;
  std::ifstream(thread + "/schedstat") >> cpu_ns;
  return cpu_ns;
}

void add_memory_and_disk(pid_t pid, Usage& usage) {
  const std::string process = "/proc/" + std::to_string(pid);
  std::ifstream status(process + "/status");
  std::string line;
  while (std::getline(status, line)) {
    std::istringstream words(line);
    std::string key;
    std::uint64_t kib = 0;
    words >> key >> kib;
    if (key == "VmRSS:") usage.rss_kib += kib;
    if (key == "RssAnon:") usage.anon_kib += kib;
  }
  std::ifstream io(process + "/io");
  std::string key;
  for (std::uint64_t bytes = 0; io >> key >> bytes;) {
    if (key == "write_bytes:") usage.written_kib += bytes / 1024;
  }
}

void sample_machine(Moment& moment) {
  std::ifstream stat("/proc/stat");
  std::string cpu;
  std::uint64_t user = 0;
  std::uint64_t nice = 0;
  std::uint64_t system = 0;
  std::uint64_t idle = 0;
  std::uint64_t waiting = 0;
  std::uint64_t irq = 0;
  std::uint64_t softirq = 0;
  std::uint64_t stolen = 0;
  stat >> cpu >> user >> nice >> system >> idle >> waiting >> irq >> softirq >> stolen;
  const std::uint64_t tick = kSecond / static_cast<std::uint64_t>(sysconf(_SC_CLK_TCK));
  moment.machine_busy_ns = (user + nice + system + irq + softirq) * tick;
  moment.machine_stolen_ns = stolen * tick;
}

double share(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole);
}

/// The growth of one value, summed over all labels.
std::uint64_t growth(const Moment& begin, const Moment& end, std::uint64_t Usage::*value) {
  std::uint64_t sum = 0;
  for (const auto& [label, usage] : end.usage) {
    const auto before = begin.usage.find(label);
    const std::uint64_t start = before == begin.usage.end() ? 0 : before->second.*value;
    // The value of a dead process is 0.
    if (usage.*value > start) sum += usage.*value - start;
  }
  return sum;
}

/// The CPU time of every process and kernel thread, by the scheduler's clock. /proc/stat is no substitute: it samples at
/// the kernel's ticks, and an evenly spaced load can be in phase with them.
std::map<pid_t, std::uint64_t> sample_other_processes() {
  std::map<pid_t, std::uint64_t> cpu_ns;
  for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
    const auto pid = static_cast<pid_t>(number_at(entry.path().filename().native()));
    clockid_t clock = 0;
    if (pid != 0 && pid != getpid() && clock_getcpuclockid(pid, &clock) == 0) cpu_ns[pid] = read_clock(clock);
  }
  return cpu_ns;
}

std::uint64_t machine_cpu_ns(const Moment& begin, const Moment& end) {
  std::uint64_t sum = 0;
  for (const auto& [pid, cpu_ns] : end.cpu_ns_by_process) {
    const auto before = begin.cpu_ns_by_process.find(pid);
    sum += cpu_ns - (before == begin.cpu_ns_by_process.end() ? 0 : std::min(cpu_ns, before->second));
  }
  return sum;
}

}  // namespace

std::optional<std::uint64_t> written_bytes(std::istream& diskstats, dev_t device) {
  constexpr int kFieldsBeforeSectorsWritten = 7;  // the name, four about reads, two about writes
  for (std::string line; std::getline(diskstats, line);) {
    std::istringstream fields(line);
    unsigned major_number = 0;
    unsigned minor_number = 0;
    fields >> major_number >> minor_number;
    if (makedev(major_number, minor_number) != device) continue;
    std::string skipped;
    for (int i = 0; i < kFieldsBeforeSectorsWritten; ++i)
      fields >> skipped;
    if (std::uint64_t sectors = 0; fields >> sectors) return sectors * kSectorBytes;
  }
  return std::nullopt;
}

void Processes::add(std::string_view text) {
  const auto equals = text.find('=');
  Process process;
  process.label = text.substr(0, equals);
  const auto* const end = text.data() + text.size();
  const auto* const number = equals == std::string_view::npos ? end : text.data() + equals + 1;
  if (const auto [rest, error] = std::from_chars(number, end, process.pid); error != std::errc{} || rest != end) {
    throw std::runtime_error("--pid " + std::string(text) + ": expected label=PID");
  }
  if (clock_getcpuclockid(process.pid, &process.clock) != 0) {
    throw std::runtime_error("--pid " + std::string(text) + ": there is no such process");
  }
  process.loops = loop_threads(process.pid);
  processes_.push_back(process);
}

void Processes::set_stores(const std::string& folder) {
  struct stat status {};
  if (stat(folder.c_str(), &status) != 0) throw std::runtime_error("--stores " + folder + ": there is no such folder");
  device_ = status.st_dev;
}

std::optional<std::uint64_t> Processes::device_bytes() const {
  if (!device_) return std::nullopt;
  std::ifstream diskstats("/proc/diskstats");
  return written_bytes(diskstats, *device_);
}

UsageByLabel Processes::sample() const {
  UsageByLabel usage;
  for (const auto& process : processes_) {
    Usage& sum = usage[process.label];
    sum.cpu_ns += read_clock(process.clock);
    for (const auto& thread : process.loops)
      sum.loop_ns += thread_cpu_ns(thread);
    add_memory_and_disk(process.pid, sum);
  }
  return usage;
}

Moment sample_moment(const Processes& processes) {
  Moment moment;
  moment.at_ns = now_ns();
  moment.own_cpu_ns = read_clock(CLOCK_PROCESS_CPUTIME_ID);
  moment.usage = processes.sample();
  moment.cpu_ns_by_process = sample_other_processes();
  sample_machine(moment);
  moment.device_bytes = processes.device_bytes();
  return moment;
}

std::uint64_t servers_cpu_ns(const Moment& begin, const Moment& end) {
  return growth(begin, end, &Usage::cpu_ns);
}

void add_cpu_per_stroke(const Moment& begin, const Moment& end, std::uint64_t strokes, JsonObject& figures) {
  const auto add = [&](std::string_view key, std::uint64_t cpu_ns) {
    figures.add(key, share(cpu_ns, strokes * kMicrosecond));
  };
  add("cpu_us_per_stroke", servers_cpu_ns(begin, end));
  if (const std::uint64_t loops = growth(begin, end, &Usage::loop_ns); loops != 0) add("loop_us_per_stroke", loops);
  add("machine_us_per_stroke", machine_cpu_ns(begin, end));
}

void add_usage(const Moment& begin, const Moment& end, Result& outcome) {
  JsonObject& result = outcome.figures;
  const std::uint64_t wall = end.at_ns - begin.at_ns;
  JsonObject servers;
  for (const auto& [label, usage] : end.usage) {
    const auto before = begin.usage.find(label);
    const Usage start = before == begin.usage.end() ? Usage{} : before->second;
    JsonObject one;
    one.add("cpu_us", (usage.cpu_ns - std::min(usage.cpu_ns, start.cpu_ns)) / kMicrosecond);
    one.add("rss_kib_begin", start.rss_kib).add("rss_kib", usage.rss_kib);
    one.add("anon_kib_begin", start.anon_kib).add("anon_kib", usage.anon_kib);
    servers.add(label, one);
  }
  const bool by_device = begin.device_bytes && end.device_bytes;
  const std::uint64_t written_kib =
      by_device ? (*end.device_bytes - *begin.device_bytes) / 1024 : growth(begin, end, &Usage::written_kib);
  result.add("written_kib_per_s", share(written_kib * kSecond, wall)).add("written_by_device", by_device);
  result.add("servers", servers);
  const std::uint64_t spent = servers_cpu_ns(begin, end);
  const std::uint64_t own = end.own_cpu_ns - begin.own_cpu_ns;
  result.add("servers_busy", share(spent, wall));
  const double busy_share = share(own, wall);
  result.add("generator_busy", busy_share);
  if (busy_share > kBusyMax) {
    outcome.failures.push_back("the generator was " + std::to_string(std::lround(100 * busy_share)) +
                               " % busy: it may be the bottleneck");
  }
  const std::uint64_t busy = end.machine_busy_ns - begin.machine_busy_ns;
  result.add("others_busy", share(busy - std::min(busy, spent + own), wall));
  result.add("stolen", share(end.machine_stolen_ns - begin.machine_stolen_ns, wall));
}

}  // namespace inkmesh::bench
