package io.blockdb.postgres.source;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Checks the PostgreSQL server settings that a connector needs. All wrong settings are reported together, so that one
 * restart corrects them.
 */
public record SourceSettings(Source source) {
    /**
     * The number of replication slots to recommend beyond those in use: one for the connector, and two for
     * {@code --check}.
     */
    private static final int SPARE_SLOTS = 3;

    /**
     * How to enable logical decoding on managed services, which forbid {@code ALTER SYSTEM}. Each service is recognised
     * by a setting that only it has.
     */
    private static final Map<String, String> HOSTED_REMEDIES = Map.of(
            "rds.logical_replication",
            "Set rds.logical_replication to 1 in the parameter group, and reboot",
            "cloudsql.logical_decoding",
            "Set the flag cloudsql.logical_decoding to on, and restart the instance",
            "azure.extensions",
            "Set the server parameter wal_level to logical, and restart the server");

    /** Throws one exception that lists all wrong settings, if there are any. */
    public void require() throws SQLException {
        List<FollowException> wrong = new ArrayList<>();
        if (!setting("wal_level").equals("logical")) {
            wrong.add(wrongLevel());
        }
        int others = Integer.parseInt(source.sql()
                .value(
                        "SELECT count(*) FROM pg_replication_slots WHERE slot_name <> ?",
                        source.name().inSource()));
        if (Integer.parseInt(setting("max_replication_slots")) <= others) {
            wrong.add(change("no replication slot is free", "max_replication_slots = " + (others + SPARE_SLOTS)));
        }
        if (setting("max_wal_senders").equals("0")) {
            wrong.add(change("max_wal_senders is 0", "max_wal_senders = 10"));
        }
        try {
            source.requireAsynchronous();
        } catch (FollowException e) {
            wrong.add(e);
        }
        if (!wrong.isEmpty()) {
            throw FollowException.all(wrong);
        }
    }

    private FollowException wrongLevel() throws SQLException {
        String problem = "expected wal_level = logical, found " + setting("wal_level");
        for (Map.Entry<String, String> hosted : HOSTED_REMEDIES.entrySet()) {
            if (!source.sql()
                    .value("SELECT 1 FROM pg_settings WHERE name = ?", hosted.getKey())
                    .isEmpty()) {
                return FollowException.refusal(problem, hosted.getValue());
            }
        }
        return change(problem, "wal_level = logical");
    }

    private static FollowException change(String problem, String assignment) {
        return FollowException.refusal(
                problem, "Let an admin run this, and restart PostgreSQL", "ALTER SYSTEM SET " + assignment + ";");
    }

    private String setting(String name) throws SQLException {
        return source.sql().value("SELECT current_setting(?)", name);
    }
}
