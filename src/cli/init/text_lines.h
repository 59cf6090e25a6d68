// Configuration files as lines, so that an edit leaves all other lines as they are.
#pragma once

#include <sstream>
#include <string>
#include <vector>

namespace inkmesh::cli::setup {

using Lines = std::vector<std::string>;

inline Lines split_lines(const std::string& text) {
  Lines lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);)
    lines.push_back(line);
  return lines;
}

inline std::string join_lines(const Lines& lines) {
  std::string text;
  for (const std::string& line : lines)
    text += line + "\n";
  return text;
}

/// The words before a comment.
inline std::vector<std::string> split_words(const std::string& line) {
  std::vector<std::string> words;
  std::istringstream in(line);
  for (std::string word; in >> word && word.front() != '#';)
    words.push_back(word);
  return words;
}

}  // namespace inkmesh::cli::setup
