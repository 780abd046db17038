/** The command {@code audit}: compares a database with its anchors. */
@NullMarked
package io.blockdb.cli.audit;

import org.jspecify.annotations.NullMarked;
