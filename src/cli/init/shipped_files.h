// Files of deploy/, which the build puts into the program.
#pragma once

namespace inkmesh::cli::setup {

extern const char* const kHaproxyFile;
extern const char* const kNodeInstaller;
extern const char* const kBalancerInstaller;
extern const char* const kBackupInstaller;
extern const char* const kSurveyScript;
extern const char* const kRetireScript;

}  // namespace inkmesh::cli::setup
