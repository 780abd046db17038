package io.blockdb.cli.entries;

import io.blockdb.cli.output.OutputFormat;
import io.blockdb.db.Revision;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The state of a revision as text. */
final class RevisionState {
    private RevisionState() {}

    /** {@code present}, {@code deleted} or {@code erased}. */
    static String name(Revision revision) {
        return revision.state().name().toLowerCase(Locale.ROOT);
    }

    /** The value. If it was erased, a table shows a note instead. */
    static @Nullable Object value(Revision revision, OutputFormat format) {
        if (revision.state() == Revision.State.ERASED && format == OutputFormat.TABLE) {
            return "(erased, see _erasures, sequence " + revision.erasureSequence() + ")";
        }
        return revision.value();
    }
}
