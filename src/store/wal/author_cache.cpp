#include "store/wal/author_cache.h"

#include <utility>

#include "model/keyed_hash.h"

namespace inkmesh::store {

CachedAuthor* AuthorCache::Table::find(const Name& name) {
  const auto found = slots.find(name);
  return found == slots.end() ? nullptr : &found->entry->author;
}

AuthorCache::Name AuthorCache::name_of(std::string_view channel, std::string_view client) const {
  return {keyed_hash(client, keyed_hash(channel, seed_)), channel, client};
}

CachedAuthor* AuthorCache::find(std::string_view channel, std::string_view client) {
  const Name name = name_of(channel, client);
  if (CachedAuthor* const recent = recent_.find(name)) return recent;
  const CachedAuthor* const older = older_.find(name);
  return older == nullptr ? nullptr : &insert(channel, client, *older);
}

CachedAuthor& AuthorCache::insert(std::string_view channel, std::string_view client, const CachedAuthor& author) {
  Entry made{Channel(channel), ClientName(client), author};  // first, because `author` may be in older_
  if (recent_.entries.size() >= half_) forget_idle();
  Entry& entry = recent_.entries.emplace_back(std::move(made));
  recent_.slots.insert(Slot{name_of(channel, client).hash, &entry});
  return entry.author;
}

void AuthorCache::forget_idle() {
  older_ = std::exchange(recent_, {});
  ++version_;
}

}  // namespace inkmesh::store
