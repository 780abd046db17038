package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.LedgerPoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Engine#apply}.
 *
 * @param outcomes the outcome of each batch of the proposal, in order
 * @param head the ledger's head after the appended block; null if the proposal added no entry, and so no block
 * @hidden
 */
@Internal
public record Applied(List<Outcome> outcomes, @Nullable LedgerPoint head) {}
