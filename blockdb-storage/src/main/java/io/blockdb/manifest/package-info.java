/**
 * The manifest: records which SSTables are live, their levels, and the ledger point up to which they contain all
 * entries.
 *
 * <p>In memory, that state is an immutable {@link io.blockdb.manifest.IndexVersion}, with one
 * {@link io.blockdb.manifest.SstableInfo} per file and an {@link io.blockdb.manifest.ExpiryIndex}. On disk, it is one
 * small file, whose layout {@code ManifestFormat} specifies.
 *
 * <p>Unlike LevelDB's manifest, the file is not a log of edits. {@link io.blockdb.manifest.Manifest} replaces it
 * atomically at each edit, so it is never torn and needs no recovery.
 */
@NullMarked
package io.blockdb.manifest;

import org.jspecify.annotations.NullMarked;
