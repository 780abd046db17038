package io.blockdb.postgres.records;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.postgres.source.SourceDefinition;
import java.io.IOException;
import java.util.Locale;

/**
 * The stored fact that a table is <i>in doubt</i>: its records may differ from PostgreSQL's rows, for example after a
 * migration. The doubt is made durable before any later change of the table is written. While the table is captured,
 * only a complete table comparison ends it. Overlapping causes merge into one doubt.
 *
 * @param since the last source time at which the table is known to have been in sync, in microseconds since the epoch;
 *     0 if unknown
 * @param before the table's definition at that time
 * @param halt why the comparison cannot continue until an operator intervenes; empty if it can
 */
public record Doubt(Cause cause, long since, SourceDefinition before, String halt) {

    /**
     * An attribution mark: the suffix added to an author's reference when the row before a change is unknown, so that
     * the entry may show more than that user's change. {@code Author.matches} recognises both strings.
     */
    public enum Mark {
        MIGRATION("may include a migration"),
        /** The broader mark, which also covers a migration. */
        EARLIER_CHANGES("may include earlier changes");

        public final String text;

        Mark(String text) {
            this.text = text;
        }
    }

    /** Why a table is in doubt. If causes overlap, the one declared later takes precedence. */
    public enum Cause {
        UNCERTAIN("the log did not determine every row"),
        MIGRATION("its definition, files or partitions changed"),
        COLUMNS("other columns were chosen"),
        REPAIR("--repair"),
        GAP("the log may lack changes"),
        COPY("first copy");

        public final String text;

        Cause(String text) {
            this.text = text;
        }

        public Mark mark() {
            return this == MIGRATION || this == COLUMNS ? Mark.MIGRATION : Mark.EARLIER_CHANGES;
        }
    }

    public Doubt haltedBy(String problem) {
        return new Doubt(cause, since, before, problem);
    }

    void write(JsonGenerator json) throws IOException {
        json.writeStringField("cause", cause.name().toLowerCase(Locale.ROOT));
        json.writeNumberField("since", since);
        json.writeFieldName("before");
        json.writeRawValue(before.toJson());
        json.writeStringField("halt", halt);
    }

    static Doubt parse(ResponseFields json) throws IOException {
        return new Doubt(
                Cause.valueOf(json.text("cause").toUpperCase(Locale.ROOT)),
                json.number("since"),
                SourceDefinition.parse(json.object("before")),
                json.text("halt"));
    }
}
