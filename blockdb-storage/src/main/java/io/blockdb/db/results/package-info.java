/**
 * Result records that the engine returns to the server and the command line, but that are not part of the embedded API.
 * {@link io.blockdb.db.results.ErasurePage} is a page of the list of erasures.
 * {@link io.blockdb.db.results.TableCreation} is the result of creating a table that may already exist.
 * {@link io.blockdb.db.results.ProtectionReport} lists the legal holds and other protections that a restore reapplied
 * or omitted.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.results;

import org.jspecify.annotations.NullMarked;
