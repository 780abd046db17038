package io.blockdb.cli.entries;

import io.blockdb.cli.output.OutputFormat;
import io.blockdb.db.Revision;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats a revision's state and value for output. */
final class RevisionState {
    private RevisionState() {}

    /** Returns a revision's state as {@code present}, {@code deleted} or {@code erased}. */
    static String name(Revision revision) {
        return revision.state().name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the output cell for a revision's value. In table output, an erased value is replaced by a note that names
     * the erasure.
     */
    static @Nullable Object value(Revision revision, OutputFormat format) {
        if (revision.state() == Revision.State.ERASED && format == OutputFormat.TABLE) {
            return "(erased, see _erasures, sequence " + revision.erasureSequence() + ")";
        }
        return revision.value();
    }
}
