// For LD_PRELOAD: no lookup of a name ever ends, and none leaves the process.
#include <unistd.h>

struct addrinfo;

int getaddrinfo(const char* name, const char* service, const struct addrinfo* hints, struct addrinfo** found) {
  (void)name, (void)service, (void)hints, (void)found;
  for (;;)
    pause();
}
