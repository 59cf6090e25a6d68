// cpu_time FILE NAME COMMAND...: runs the command, and appends a line with its CPU time in seconds and NAME to FILE. It ends as the command does.
//
// Unlike time(1), it also counts processes that outlive their parent, as those of Chromium do.
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

namespace {

double seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

void append_time_of_children(const char* path, const char* name) {
  rusage usage{};
  getrusage(RUSAGE_CHILDREN, &usage);
  std::FILE* file = std::fopen(path, "a");
  if (file == nullptr) return std::perror(path);
  std::fprintf(file, "%.2f %s\n", seconds(usage.ru_utime) + seconds(usage.ru_stime), name);
  std::fclose(file);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 4) {
    std::fputs("usage: cpu_time FILE NAME COMMAND...\n", stderr);
    return 2;
  }
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const pid_t command = fork();
  if (command == 0) execvp(argv[3], argv + 3);
  if (command <= 0) {
    std::perror(argv[3]);
    return 127;
  }

  int status = 0;
  while (wait(&status) != command)
    continue;
  while (waitpid(-1, nullptr, WNOHANG) > 0)
    continue;
  append_time_of_children(argv[1], argv[2]);

  if (WIFEXITED(status)) return WEXITSTATUS(status);
  prctl(PR_SET_DUMPABLE, 0);  // keeps the command's core file
  std::signal(WTERMSIG(status), SIG_DFL);
  std::raise(WTERMSIG(status));
  return 128 + WTERMSIG(status);
}
