/**
 * Continuing in a new database: the definitions that an export carries, the plan that writes them, and the record of
 * the previous ledgers. docs/internals/decisions/import.md has the reasons.
 */
@NullMarked
package io.blockdb.cli.definitions;

import org.jspecify.annotations.NullMarked;
