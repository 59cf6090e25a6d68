#include "store/common/compression.h"

#include <zstd.h>

#include <memory>
#include <new>
#include <string>

namespace inkmesh::store {
namespace {

/// Shorter inputs save less than zstd's tables take.
constexpr std::size_t kPackedFromBytes = 256;

template <typename Context>
using Owned = std::unique_ptr<Context, std::size_t (*)(Context*)>;

Owned<ZSTD_CCtx> make_compressor() {
  Owned<ZSTD_CCtx> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (context == nullptr) throw std::bad_alloc();
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, 1);
  // Coordinates are full of short chance matches, and without them a run is a twentieth larger but unpacks up to a fifth faster.
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_minMatch, 7);
  return context;
}

}  // namespace

std::string_view packed(std::string_view plain) {
  if (plain.size() < kPackedFromBytes) return plain;
  thread_local const Owned<ZSTD_CCtx> context = make_compressor();
  thread_local std::string buffer;
  if (const std::size_t bound = ZSTD_compressBound(plain.size()); buffer.size() < bound) buffer.resize(bound);
  const std::size_t bytes = ZSTD_compress2(context.get(), buffer.data(), buffer.size(), plain.data(), plain.size());
  if (ZSTD_isError(bytes) != 0) throw std::bad_alloc();  // nothing else can fail with a buffer of that size
  return bytes < plain.size() ? std::string_view(buffer.data(), bytes) : plain;
}

std::optional<std::string_view> unpacked(std::string_view stored, std::size_t plain_bytes) {
  if (stored.size() == plain_bytes) return stored;
  thread_local const Owned<ZSTD_DCtx> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  thread_local std::string buffer;
  if (context == nullptr) throw std::bad_alloc();
  if (buffer.size() < plain_bytes) buffer.resize(plain_bytes);
  const std::size_t bytes =
      ZSTD_decompressDCtx(context.get(), buffer.data(), plain_bytes, stored.data(), stored.size());
  return bytes == plain_bytes ? std::optional(std::string_view(buffer.data(), bytes)) : std::nullopt;
}

}  // namespace inkmesh::store
