package io.blockdb.cli.auth;

import io.blockdb.access.Account;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.Principal;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats principals as output rows. */
final class PrincipalRows {
    static final List<Column> COLUMNS = List.of(
            Column.text("name", "NAME"),
            Column.text("id", "ID"),
            Column.text("state", "STATE"),
            Column.text("roles", "ROLES"));

    static final List<Column> SIGN_ON_COLUMNS = Stream.concat(
                    COLUMNS.stream(),
                    Stream.of(
                            Column.text("subject", "SUBJECT"),
                            Column.text("claim", "CLAIM"),
                            Column.text("group", "GROUP")))
            .toList();

    private PrincipalRows() {}

    /** Returns an account's cells for the single sign-on columns: subject, claim and group. */
    static List<String> signOn(Account account) {
        Identity identity = account.identity();
        Group group = account.group();
        return group == null
                ? List.of(identity == null ? "" : identity.subject(), "", "")
                : List.of("", group.claim(), group.value());
    }

    static void add(Rows rows, Principal principal, List<String> more) throws IOException {
        Stream<String> values = Stream.of(
                principal.name(),
                principal.id(),
                principal.active() ? "active" : "removed",
                principal.grants().stream().map(Grant::toString).collect(Collectors.joining(", ")));
        rows.add(Stream.concat(values, more.stream()).toArray());
    }

    /** Prints the given sentence or, in JSON, the principal. */
    static void print(Output out, OutputFormat format, String sentence, Principal principal) throws IOException {
        if (format != OutputFormat.JSON) {
            out.line(sentence);
            return;
        }
        try (Rows rows = Rows.object(out, COLUMNS, false)) {
            add(rows, principal, List.of());
        }
    }
}
