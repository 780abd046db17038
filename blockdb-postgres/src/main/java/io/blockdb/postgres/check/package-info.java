/**
 * Reports on a follower, and writes nothing: {@code FollowStatus} is quick, and {@code FollowCheck} compares every row.
 */
@NullMarked
package io.blockdb.postgres.check;

import org.jspecify.annotations.NullMarked;
