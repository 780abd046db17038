/**
 * The database. {@link io.blockdb.db.BlockDb} is the main class. {@link io.blockdb.db.Engine} is the deterministic core
 * that replication uses. The work is done in the packages below this one, which are not API.
 *
 * <p>Each of these parts may use those before it, and the types of this package: {@code results}, {@code duty},
 * {@code format}, {@code find}, {@code erasure.overwrite}, {@code index}, {@code rules}, {@code signing},
 * {@code export}, {@code verify}, {@code copies}, {@code backup}, {@code repair}, {@code restore}, {@code state},
 * {@code erasure}, {@code stateproofs}, {@code find.execution}, {@code diff}, {@code commit}, {@code open}. This
 * package has only public types. One with {@code @Internal} is public only for other packages, and the Javadoc leaves
 * it out.
 *
 * <p>A block is applied when it is in the ledger, synced when it is known to be on disk, and published when readers see
 * it.
 */
@NullMarked
package io.blockdb.db;

import org.jspecify.annotations.NullMarked;
