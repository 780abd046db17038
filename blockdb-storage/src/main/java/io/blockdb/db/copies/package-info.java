/**
 * The types through which a server runs the continuous backup of {@code db.backup}. The released API names most of
 * them, so they stay here. Also the list of the backup copies of all members.
 */
@NullMarked
package io.blockdb.db.copies;

import org.jspecify.annotations.NullMarked;
