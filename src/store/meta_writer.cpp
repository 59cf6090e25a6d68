#include "store/meta_writer.h"

#include <utility>
#include <vector>

namespace inkmesh::store {

void MetaWriter::defer(MetaEntry&& entry) {
  const MutexLock lock(mutex_);
  deferred_[entry.name] = std::move(entry.value);
}

WriteOutcome MetaWriter::write(const Entries& newer) {
  const MutexLock write_lock(write_mutex_);
  Entries taken;
  {
    const MutexLock lock(mutex_);
    taken.swap(deferred_);
  }
  for (const auto& entry : newer)
    taken.erase(entry.first);
  std::vector<MetaEntry> entries;
  for (const Entries* const some : {&std::as_const(taken), &newer}) {
    for (const auto& [name, value] : *some)
      entries.push_back({name, value});
  }
  if (entries.empty()) return {};
  WriteOutcome outcome = store_.put_meta(entries);
  if (outcome.result != WriteResult::ok) {
    const MutexLock lock(mutex_);
    deferred_.merge(taken);  // a value that was deferred meanwhile stays
  }
  return outcome;
}

}  // namespace inkmesh::store
