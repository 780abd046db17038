package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.LedgerPoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Engine#apply}.
 *
 * @param outcomes one for each batch of the proposal, in order
 * @param head the end of the block that was appended, or null if no entry was added
 * @hidden
 */
@Internal
public record Applied(List<Outcome> outcomes, @Nullable LedgerPoint head) {}
