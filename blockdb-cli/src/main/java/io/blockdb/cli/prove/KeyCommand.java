package io.blockdb.cli.prove;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.LedgerKey;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.KeyText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code key} command, which prints the database's public keys. Its subcommands manage the signing keys. */
@Command(
        name = "key",
        description = "Print the public keys, or manage the signing keys.",
        subcommands = {
            KeyListCommand.class,
            KeyPrepareCommand.class,
            KeyRotateCommand.class,
            KeySaveCommand.class,
            KeyLoadCommand.class
        },
        synopsisSubcommandLabel = "[COMMAND]",
        footer = {
            "",
            "Prints the ledger's current and retired public keys (verifier keys), one per line, oldest first. Pass",
            "them to 'check --key', separated by newlines or commas. --output table shows their fingerprints and",
            "which keys are active. Compromised keys are listed only with --output.",
            "",
            "For a sharded database, the keys of all ledgers are printed in shard order. If a cluster member has",
            "several keys, the output has one paragraph per member, so that --threshold counts each member once.",
            "",
            "Examples:",
            "  blockdb-cli key",
            "  blockdb-cli key --output json",
            "  blockdb-cli key prepare",
            "  blockdb-cli key rotate"
        })
public final class KeyCommand extends RecordsCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("key_id", "ID"),
            Column.text("state", "STATE"),
            Column.text("node", "NODE"),
            Column.number("height", "ADDED"),
            Column.number("retired_at_height", "RETIRED"),
            Column.text("vkey", "VERIFIER KEY"),
            Column.text("fingerprint", "FINGERPRINT"),
            Column.flag("stolen", "STOLEN"));

    @Mixin
    private LedgerOption ledger;

    /** Defaults to the bare keys, even on a terminal, so that they can be copied. */
    @Override
    protected OutputFormat usualFormat() {
        return OutputFormat.RAW;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        List<LedgerKey> keys = new ArrayList<>();
        Set<String> stolen = new TreeSet<>();
        for (DatabaseProvider source : ledger.all(database())) {
            keys.addAll(source.reading(db -> db.proofs().keys()));
            stolen.addAll(source.reading(db -> db.proofs().stolenKeys()).keySet());
        }
        if (format == OutputFormat.RAW) {
            // Omit compromised keys. The plain format cannot mark a key as compromised, so a verifier would accept the
            // attacker's signatures.
            keys.removeIf(key -> stolen.contains(key.key().keyId()));
            for (String line : KeyText.lines(keys)) {
                out().line(line);
            }
            for (String id : stolen) {
                messages()
                        .note("key " + id
                                + " was compromised, and is omitted. To check what it signed before, use 'key list'");
            }
            return ExitCode.DONE;
        }
        try (Rows rows = Rows.of(format, session(), COLUMNS)) {
            for (LedgerKey key : keys) {
                rows.add(
                        key.key().keyId(),
                        key.active() ? "active" : "retired",
                        key.node(),
                        key.height(),
                        key.active() ? null : key.retiredAtHeight(),
                        key.key().toString(),
                        Evidence.fingerprint(key.key()),
                        stolen.contains(key.key().keyId()));
            }
        }
        return ExitCode.DONE;
    }
}
