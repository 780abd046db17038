package io.blockdb.postgres.records;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.postgres.source.SourceDefinition;
import java.io.IOException;
import java.util.Locale;

/**
 * The stored fact that a table's records may differ from its rows. It is durable before any change from after its cause
 * is written, and only a whole comparison ends it. Several causes that overlap are one doubt.
 *
 * @param since the source's last time without the doubt that the follower knows of, in microseconds; 0 if it knows none
 * @param before the definition at that time
 * @param halt why the comparison cannot go on until a person acts; empty if it can
 */
public record Doubt(Cause cause, long since, SourceDefinition before, String halt) {

    /** What a change says about itself when the row before it is unknown. {@code Author.matches} knows both texts. */
    public enum Mark {
        MIGRATION("may include a migration"),
        /** The wider claim, which covers a migration too. */
        EARLIER_CHANGES("may include earlier changes");

        public final String text;

        Mark(String text) {
            this.text = text;
        }
    }

    /** A later constant takes the place of an earlier one. */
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
