/**
 * Makes both databases ready for the stream ({@code FollowSetup}), and decides which tables are followed
 * ({@code TableAdmission}).
 */
@NullMarked
package io.blockdb.postgres.setup;

import org.jspecify.annotations.NullMarked;
