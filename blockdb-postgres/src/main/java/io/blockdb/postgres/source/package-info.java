/**
 * The followed database as it is now: its identity and slots ({@code Source}), its tables ({@code SourceCatalog}),
 * the {@code Publication} and the {@code AuthorTrigger}. Nothing here knows the ledger.
 */
@NullMarked
package io.blockdb.postgres.source;

import org.jspecify.annotations.NullMarked;
