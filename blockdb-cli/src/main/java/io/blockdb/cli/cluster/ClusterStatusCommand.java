package io.blockdb.cli.cluster;

import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** {@code cluster status}: lists the cluster's members, as seen by the queried server. */
@Command(
        name = "status",
        description = "List the cluster members, as seen by the queried server.",
        footer = {
            "",
            "A standalone server lists only itself. Three columns appear only when a member needs attention. LAG is",
            "the replication lag: the number of missing blocks and the age of the oldest. CLOCK is the clock skew,",
            "ahead (+) or behind (-), if it is 100 ms or more. ERASURES is 'pending' while the member's disk may",
            "still contain an erased value.",
            "",
            "In a sharded cluster, a second table shows shard placement. OPEN PARTS is the number of transactions",
            "being committed in the shard.",
            "",
            "Examples:",
            "  blockdb-cli --url http://127.0.0.1:8080 cluster status",
            "  blockdb-cli --url http://127.0.0.1:8080 cluster status --output json"
        })
final class ClusterStatusCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("cluster_id", ""),
            Column.text("node_id", ""),
            Column.text("state", ""),
            Column.text("phase", ""),
            Column.number("term", ""),
            Column.text("leader", ""),
            new Column("nodes", "", Column.Kind.OBJECT));

    private static final Column HEARTBEAT = Column.time("last_heartbeat", "LAST HEARTBEAT");

    private static final List<Column> MEMBERS = List.of(
            Column.text("id", "NODE"),
            Column.text("address", "ADDRESS"),
            Column.text("state", "STATE"),
            HEARTBEAT,
            Column.number("match_height", "HEIGHT"));

    private static final Column LAG = Column.text("lag_blocks", "LAG");
    private static final Column CLOCK = Column.text("clock_offset_ms", "CLOCK");
    private static final Column ERASURES = Column.text("holds_erased_values", "ERASURES");

    /** The smallest clock skew of any member for which the column CLOCK is shown. */
    private static final long OFFSET_SHOWN_MILLIS = 100;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        RemoteDatabase server = RemoteDatabaseProvider.required(root(), "cluster status");
        Map<String, Object> cluster = server.fetchReport("/cluster/status");
        if (format == OutputFormat.JSON) {
            List<Column> columns = new ArrayList<>(COLUMNS);
            if (cluster.containsKey("shards")) {
                columns.add(new Column("shards", "", Column.Kind.OBJECT));
            }
            try (Rows rows = Rows.object(out(), columns, false)) {
                rows.add(cells(cluster, columns));
            }
            return ExitCode.DONE;
        }
        boolean serves = "serving".equals(cluster.getOrDefault("phase", "serving"));
        out().line("Cluster %s, term %s, leader %s; reported by %s (%s)"
                .formatted(
                        shown(cluster, "cluster_id"),
                        shown(cluster, "term"),
                        shown(cluster, "leader"),
                        shown(cluster, "node_id"),
                        shown(cluster, serves ? "state" : "phase")));
        print(objects(cluster, "nodes"));
        for (Map<?, ?> member : objects(cluster, "nodes")) {
            if (member.get("problem") instanceof String problem && !problem.isEmpty()) {
                out().line(shown(member, "id") + ": " + Text.printable(problem));
            }
        }
        new ShardTable(cluster).print(session());
        return ExitCode.DONE;
    }

    /** Returns the JSON objects in a named array of a response; empty if there is no such array. */
    static List<Map<?, ?>> objects(Map<?, ?> response, String name) {
        List<Map<?, ?>> objects = new ArrayList<>();
        if (response.get(name) instanceof List<?> items) {
            for (Object item : items) {
                if (item instanceof Map<?, ?> fields) {
                    objects.add(fields);
                }
            }
        }
        return objects;
    }

    private void print(List<Map<?, ?>> members) throws IOException {
        List<Column> columns = new ArrayList<>(MEMBERS);
        if (members.stream().anyMatch(member -> number(member, LAG.name()) > 0)) {
            columns.add(LAG);
        }
        if (members.stream().anyMatch(member -> Math.abs(number(member, CLOCK.name())) >= OFFSET_SHOWN_MILLIS)) {
            columns.add(CLOCK);
        }
        if (members.stream().anyMatch(ClusterStatusCommand::holdsErased)) {
            columns.add(ERASURES);
        }
        try (Rows rows = Rows.of(OutputFormat.TABLE, session(), columns)) {
            for (Map<?, ?> member : members) {
                @Nullable Object[] cells = cells(member, columns);
                if (number(member, HEARTBEAT.name()) == 0) {
                    cells[MEMBERS.indexOf(HEARTBEAT)] = "none";
                }
                for (int i = MEMBERS.size(); i < cells.length; i++) {
                    cells[i] = text(member, columns.get(i));
                }
                rows.add(cells);
            }
        }
    }

    private static String text(Map<?, ?> member, Column column) {
        long number = number(member, column.name());
        if (column.equals(LAG)) {
            return number == 0
                    ? "none"
                    : String.format(Locale.ROOT, "%d (%.1f s)", number, number(member, "lag_ms") / 1000.0);
        }
        if (column.equals(CLOCK)) {
            return String.format(Locale.ROOT, "%+.1f s", number / 1000.0);
        }
        return holdsErased(member) ? "pending" : "done";
    }

    private static long number(Map<?, ?> member, String field) {
        return member.get(field) instanceof Number number ? number.longValue() : 0;
    }

    private static boolean holdsErased(Map<?, ?> member) {
        return Boolean.TRUE.equals(member.get(ERASURES.name()));
    }

    static String shown(Map<?, ?> fields, String name) {
        Object value = fields.get(name);
        return value == null || value.equals("") ? "none" : Text.printable(value.toString());
    }

    static @Nullable Object[] cells(Map<?, ?> fields, List<Column> columns) {
        @Nullable Object[] cells = new @Nullable Object[columns.size()];
        for (int i = 0; i < cells.length; i++) {
            cells[i] = fields.get(columns.get(i).name());
        }
        return cells;
    }
}
