// Included before each source that is optimized with a profile (InkmeshProfile.cmake).
//
// In C++17, libstdc++ keeps many members of std::string in its shared library. With this setting, which <bits/c++config.h>
// describes, they are compiled with the program as in C++20, so that they can be profiled and inlined.
#pragma once

#include <bits/c++config.h>

#undef _GLIBCXX_EXTERN_TEMPLATE
#define _GLIBCXX_EXTERN_TEMPLATE (-1)  // NOLINT(bugprone-reserved-identifier): a setting of libstdc++
