package io.blockdb.cli.entries;

import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.Commit;
import io.blockdb.service.ErasedValue;
import io.blockdb.text.Text;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The report of the erase command: where the erasure is recorded in the ledger, and where copies of the value may
 * remain.
 *
 * @param purged the files that {@code --purge-copies} has deleted
 */
record ErasureReport(ErasedValue erased, List<Path> purged) {
    private static final List<Column> COLUMNS = List.of(
            Column.number("erasure_sequence", ""),
            Column.number("height", ""),
            Column.text("block_hash", ""),
            Column.time("timestamp", ""),
            Column.flag("existing", ""),
            Column.number("quarantined_copies", ""),
            Column.number("backups", ""));

    /** The additional JSON fields for an erasure in a cluster. */
    private static final List<Column> OF_CLUSTER =
            List.of(Column.flag("erased_everywhere", ""), new Column("members", "", Column.Kind.OBJECT));

    /** Appends the report's columns and cells to those of the command's JSON output. */
    void addTo(List<Column> columns, List<Object> cells) {
        Commit commit = erased.commit();
        columns.addAll(COLUMNS);
        cells.addAll(List.of(
                commit.sequence(),
                commit.height(),
                commit.blockHash().toString(),
                commit.timestamp(),
                commit.existing(),
                (long) erased.copies().quarantined().size(),
                (long) erased.copies().backups().size()));
        Boolean backupPending = erased.backupPending();
        if (backupPending != null) {
            columns.add(Column.flag("backup_pending", ""));
            cells.add(backupPending);
        }
        if (!erased.members().isEmpty()) {
            columns.addAll(OF_CLUSTER);
            cells.add(!Boolean.TRUE.equals(backupPending)
                    && erased.members().stream().allMatch(ErasedValue.Member::done));
            cells.add(erased.members().stream().map(ErasureReport::fields).toList());
        }
        if (!erased.memberBackups().isEmpty()) {
            columns.add(new Column("member_backups", "", Column.Kind.OBJECT));
            cells.add(erased.memberBackups().stream().map(ErasureReport::fields).toList());
        }
    }

    private static Map<String, Object> fields(ErasedValue.MemberBackups member) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("id", member.id());
        fields.put("backups", member.backups().stream().map(Path::toString).toList());
        fields.put("incomplete", member.incomplete());
        return fields;
    }

    private static Map<String, Object> fields(ErasedValue.Member member) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("id", member.id());
        fields.put("reachable", member.reachable());
        fields.put("overwritten", member.overwritten());
        fields.put("log_purged", member.logPurged());
        return fields;
    }

    /** Prints where the value has been removed, and where copies may remain. */
    void print(ErrorOutput messages) {
        printMembers(messages);
        Boolean backupPending = erased.backupPending();
        if (backupPending != null) {
            messages.line(
                    backupPending
                            ? "The continuous backup may still have the value; 'erase --pending' lists it until it is gone"
                            : "The value is gone from the continuous backup");
        }
        for (Path file : purged) {
            messages.line("Removed " + Text.printable(file.toString()));
        }
        for (Path file : erased.copies().quarantined()) {
            messages.line("A copy may remain in " + Text.printable(file.toString()) + "; --purge-copies removes it");
        }
        printBackups(messages);
    }

    private void printBackups(ErrorOutput messages) {
        for (Path backup : erased.copies().backups()) {
            String holders = erased.memberBackups().stream()
                    .filter(member -> member.backups().contains(backup))
                    .map(member -> Text.printable(member.id()))
                    .collect(Collectors.joining(", "));
            messages.line("A copy may remain in the backup " + Text.printable(backup.toString())
                    + (holders.isEmpty() ? "" : " on " + holders) + "; erasures do not change backups");
        }
        for (ErasedValue.MemberBackups member : erased.memberBackups()) {
            if (member.incomplete()) {
                messages.line(Text.printable(member.id())
                        + " has not listed its snapshot backups, and may have more. Start or upgrade it, and"
                        + " repeat the command");
            }
        }
    }

    /** Prints which cluster members have removed the value, and which have not yet. */
    private void printMembers(ErrorOutput messages) {
        List<ErasedValue.Member> members = erased.members();
        String done = members.stream()
                .filter(ErasedValue.Member::done)
                .map(member -> Text.printable(member.id()))
                .collect(Collectors.joining(", "));
        if (!done.isEmpty()) {
            messages.line("The value is gone from the ledger and the Raft log of " + done);
        }
        boolean anyPending = false;
        for (ErasedValue.Member member : members) {
            if (!member.done()) {
                anyPending = true;
                messages.line(Text.printable(member.id())
                        + (member.reachable()
                                ? " still has the value in its " + (member.overwritten() ? "Raft log" : "ledger")
                                : " does not answer; it erases the value when it returns"));
            }
        }
        if (anyPending) {
            messages.line("Repeat the command to check again");
        }
    }
}
