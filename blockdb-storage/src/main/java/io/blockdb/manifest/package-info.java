/**
 * Records which SSTables are live, their levels, and the point of the ledger that they reach: as a
 * {@link io.blockdb.manifest.IndexVersion} in memory, and as one small file on disk, which is replaced at each edit.
 */
@NullMarked
package io.blockdb.manifest;

import org.jspecify.annotations.NullMarked;
