// bin/inkmesh of the portable archive. It starts lib/inkmesh/inkmesh with the dynamic loader and the libraries beside it, wherever the
// archive is unpacked. It is linked statically, so it needs no library, shell or /proc. src/cli/common/archive.h is its counterpart.
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

enum { kCannotRun = 127 };

static _Noreturn void fail(const char* what, const char* file) {
  fprintf(stderr,
          "inkmesh: cannot %s %s: %s. Keep the archive's folders bin and lib together, on a file system that allows "
          "programs. "
          "To call inkmesh from another folder, make a symbolic link to bin/inkmesh.\n",
          what, file, strerror(errno));
  exit(kCannotRun);
}

/// The path of a file in lib/inkmesh. `self` is absolute.
static char* in_library_folder(const char* self, const char* name) {
  char* file = NULL;
  if (asprintf(&file, "%.*s/../lib/inkmesh/%s", (int)(strrchr(self, '/') - self), self, name) < 0) fail("find", name);
  char* const real = realpath(file, NULL);
  if (real == NULL) fail("find", file);
  free(file);
  return real;
}

int main(int argc, char** argv) {
  const char* const called =
      (const char*)getauxval(AT_EXECFN);  // NOLINT(performance-no-int-to-ptr): the kernel passes a pointer
  char* const self = realpath(called, NULL);
  if (self == NULL) fail("find", called);
  char* const loader = in_library_folder(self, "ld.so");
  // The loader replaces $ORIGIN by the program's folder. That folder's path might contain a colon, which would split it.
  // The first word is the name under which pidof and ps know the process.
  char* const words[] = {self, "--inhibit-cache", "--library-path", "$ORIGIN", in_library_folder(self, "inkmesh")};
  const size_t count = sizeof words / sizeof *words;

  char** const arguments = (char**)calloc(count + (size_t)argc + 1, sizeof(char*));
  if (arguments == NULL || setenv("INKMESH_LAUNCHER", self, 1) != 0) fail("run", loader);
  for (size_t i = 0; i < count; ++i)
    arguments[i] = words[i];
  for (size_t i = 1; i < (size_t)argc; ++i)
    arguments[count + i - 1] = argv[i];
  execv(loader, arguments);
  fail("run", loader);
}
