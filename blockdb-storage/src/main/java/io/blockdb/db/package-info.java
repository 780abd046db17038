/**
 * The embedded API of BlockDB, an LSM database whose write-ahead log is a hash-chained ledger. Start with
 * {@link io.blockdb.db.BlockDb#open}, which takes {@link io.blockdb.db.Options}.
 * <ul>
 *   <li>Write atomically with a {@link io.blockdb.db.WriteBatch}, or read and write in a
 *       {@link io.blockdb.db.Transaction}. A write returns a {@link io.blockdb.db.Commit}, and a rejected one throws
 *       {@link io.blockdb.db.RefusedException}.
 *   <li>Read the current or a past state through a {@link io.blockdb.db.Snapshot}. It iterates with a
 *       {@link io.blockdb.db.Cursor}, searches JSON values with a {@link io.blockdb.db.Query}, and lists changes with a
 *       {@link io.blockdb.db.DiffQuery} or an {@link io.blockdb.db.ActivityQuery}.
 *   <li>Prove an entry with {@link io.blockdb.db.BlockDb#receipt(long)}, and absence or completeness with
 *       {@link io.blockdb.db.ProvedTables}.
 *   <li>Administer a database with {@link io.blockdb.db.Retention}, {@link io.blockdb.db.Principals},
 *       {@link io.blockdb.db.Restore} and {@link io.blockdb.db.Repair}.
 * </ul>
 *
 * <p><b>Internals.</b> All top-level types in this package are public. Those marked {@code @Internal} are public only
 * for BlockDB's other packages, and are omitted from the Javadoc. One of them is {@link io.blockdb.db.Engine}, the
 * deterministic state machine that replication uses. A block is <i>applied</i> once it is appended to the ledger,
 * <i>synced</i> once it is known to be on disk, and <i>published</i> once readers see it.
 *
 * <p>The implementation is in the subpackages, which are not API. They form layers, which
 * {@code ArchitectureTest#partsOfTheDatabaseUseOnlyThoseBeforeThem} enforces. Each may use the value types of this
 * package, and the subpackages before it in this list: {@code results}, {@code duty}, {@code format}, {@code find},
 * {@code erasure.overwrite}, {@code index}, {@code rules}, {@code signing}, {@code export}, {@code copies},
 * {@code verify}, {@code backup}, {@code repair}, {@code restore}, {@code state}, {@code erasure}, {@code packing},
 * {@code stateproofs}, {@code totals}, {@code find.execution}, {@code diff}, {@code commit}, {@code open}.
 */
@NullMarked
package io.blockdb.db;

import org.jspecify.annotations.NullMarked;
