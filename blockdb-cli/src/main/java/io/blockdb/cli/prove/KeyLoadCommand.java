package io.blockdb.cli.prove;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.LedgerKey;
import io.blockdb.service.SavedKeys;
import io.blockdb.service.SavedThefts;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code key load}: puts saved private keys back into the shards that they belong to. */
@Command(
        name = "load",
        description = "Put saved private keys back, each into its shard.",
        footer = {
            "",
            "The files may have any names. Keys that are retired, or that belong to other ledgers, are left out. Run it",
            "as the user of the server, which may keep running. Never load the keys into a trial restore: it would",
            "sign a second history.",
            "",
            "A stolen key is refused. If the folder names a theft that a restored database lacks, that is recorded",
            "again. Only for this must the server be stopped.",
            "",
            "Examples:",
            "  blockdb-cli -d books key load saved-keys",
            "  blockdb-cli -d node1 key load keys-of-node1 keys-of-node2 --member node1"
        })
final class KeyLoadCommand extends BaseCommand {
    private static final String WHEN_LOST = "If it is lost for good, 'key rotate --lost' adds a new one";

    @Parameters(arity = "1..*", paramLabel = "FOLDER", description = "A folder of 'key save', or one key file.")
    private List<Path> places = List.of();

    @Option(
            names = "--member",
            paramLabel = "NAME",
            description = "Whose keys to take, where the folders have those of several members for one ledger.")
    private @Nullable String member;

    @Override
    public Integer call() throws IOException {
        root().requireDirectory("key load", "run it with -d on the server's machine");
        SavedKeys saved = SavedKeys.read(places);
        SavedThefts thefts = SavedThefts.read(places);
        List<Path> directories = new ArrayList<>();
        Map<Path, List<LedgerKey>> chosen = new LinkedHashMap<>();
        Set<String> names = new TreeSet<>();
        Set<String> others = new TreeSet<>();
        List<String> notes = new ArrayList<>();
        List<String> refusals = new ArrayList<>();
        for (DatabaseProvider ledger : LedgerOption.each(database())) {
            Path directory = Objects.requireNonNull(ledger.directory());
            directories.add(directory);
            List<LedgerKey> keys = withoutStolen(ledger, saved, thefts, notes);
            List<LedgerKey> usable =
                    keys.stream().filter(key -> key.active() && saved.has(key)).toList();
            usable.forEach(key -> names.add(key.node()));
            SavedKeys own = SavedKeys.inLedger(directory, keys);
            if (!usable.isEmpty()) {
                List<LedgerKey> taken = ofOneMember(usable);
                String refusal = refusal(
                        directory,
                        taken.get(0).node(),
                        keys.stream()
                                .filter(key -> key.active() && own.has(key))
                                .toList());
                if (!refusal.isEmpty()) {
                    // A restored server soon makes its own keys for the shards in which another member signs.
                    refusals.add(refusal);
                    continue;
                }
                chosen.put(directory, taken);
                keys.stream()
                        .filter(key ->
                                key.active() && !key.node().equals(taken.get(0).node()))
                        .forEach(key -> others.add(key.node()));
            } else if (keys.stream().noneMatch(key -> key.active() && own.has(key))) {
                notes.add(directory + " still has no private key. " + WHEN_LOST);
            }
            if (usable.isEmpty() && keys.stream().anyMatch(saved::has)) {
                notes.add("the saved keys of " + directory + " are retired, and sign no more");
            }
        }
        if (member != null && !chosen.isEmpty() && !names.contains(member)) {
            throw new UsageException("--member: expected one of " + Text.printable(names.toString()) + ", found '"
                    + Text.printable(member) + "'");
        }
        // The thefts count also if no key is left to load.
        for (Path directory : directories) {
            for (String id : thefts.loadInto(directory)) {
                messages().note("the theft of key " + id + " is recorded again in " + directory);
            }
        }
        if (chosen.isEmpty() && !refusals.isEmpty()) {
            throw new UsageException("nothing was loaded: " + refusals.get(0));
        }
        refusals.forEach(refusal -> notes.add("a shard is left as it is: " + refusal));
        notes.forEach(messages()::note);
        if (chosen.isEmpty()) {
            throw new IOException(
                    "nothing was loaded: no file in " + places + " has an active key of this database that may sign."
                            + " 'key --output table' shows the ids of the active keys");
        }
        for (Map.Entry<Path, List<LedgerKey>> ledger : chosen.entrySet()) {
            for (LedgerKey key : ledger.getValue()) {
                out().line(saved.loadInto(ledger.getKey(), key).toString());
            }
        }
        if (!others.isEmpty()) {
            messages()
                    .note("a member that starts without its key makes a new one. If that happens to "
                            + Text.printable(String.join(" or ", others))
                            + ", run 'key save' there, and hand out the new output of 'key list'");
        }
        return ExitCode.DONE;
    }

    /** The keys of a ledger, except those that it or the saved files know as stolen. */
    private static List<LedgerKey> withoutStolen(
            DatabaseProvider ledger, SavedKeys saved, SavedThefts thefts, List<String> notes) throws IOException {
        Set<String> recorded = ledger.reading(db -> db.proofs().stolenKeys()).keySet();
        List<LedgerKey> keys = new ArrayList<>();
        for (LedgerKey key : ledger.reading(db -> db.proofs().keys())) {
            String id = key.key().keyId();
            if (!recorded.contains(id) && !thefts.has(key.key())) {
                keys.add(key);
            } else if (key.active() || saved.has(key)) {
                notes.add("key " + id + " was stolen, so it is not loaded, and counts as lost for good");
            }
        }
        return keys;
    }

    /** Why a directory with some active keys must not get those of a member; empty if it may. */
    private static String refusal(Path directory, String member, List<LedgerKey> present) {
        for (LedgerKey key : present) {
            if (!key.node().equals(member)) {
                return directory + " has the key of member "
                        + Text.printable(key.node())
                        + ", and a server may have those of only one. To give it the key of " + Text.printable(member)
                        + ", first delete keys/" + key.key().keyId() + ".pem there";
            }
        }
        return "";
    }

    /** A server with the keys of two members could sign for both. A shard that the named member lacked takes another's. */
    private List<LedgerKey> ofOneMember(List<LedgerKey> keys) {
        List<String> names = keys.stream().map(LedgerKey::node).distinct().toList();
        if (names.size() > 1 && member == null) {
            throw new UsageException("the saved keys belong to the members " + Text.printable(String.join(", ", names))
                    + ", and a server may have those of only one. Add --member with one of these names");
        }
        String name = names.contains(member) ? member : names.get(0);
        return keys.stream().filter(key -> key.node().equals(name)).toList();
    }
}
