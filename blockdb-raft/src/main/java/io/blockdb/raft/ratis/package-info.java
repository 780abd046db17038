/**
 * All code that subclasses, wraps or reflects on the internals of Ratis. Other packages use only its public interfaces.
 *
 * <p>Each change of its behaviour has a name, which a comment gives where the change is made.
 * {@code docs/internals/decisions/ratis.md} lists them with their purposes and tests.
 */
@NullMarked
package io.blockdb.raft.ratis;

import org.jspecify.annotations.NullMarked;
