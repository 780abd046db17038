package io.blockdb.cli.prove;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.MemberFiles;
import io.blockdb.service.SavedCompromisedKeys;
import io.blockdb.service.SavedKeys;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code key load} command, which restores saved private keys to the shards that they belong to. */
@Command(
        name = "load",
        description = "Restore saved private keys to their shards.",
        footer = {
            "",
            "File names do not matter. Retired keys and keys of other ledgers are skipped. Run the command as the",
            "server's operating-system user; the server can keep running. Keys cannot be loaded into a copy made with",
            "'restore --detached', because the copy would then sign a fork.",
            "",
            "Compromised keys are rejected. If FOLDER records a key compromise that is missing from a restored",
            "database, the compromise is recorded again. Only in that case must the server be stopped.",
            "",
            "Examples:",
            "  blockdb-cli -d books key load saved-keys",
            "  blockdb-cli -d node1 key load keys-of-node1 keys-of-node2 --member node1"
        })
final class KeyLoadCommand extends BaseCommand {
    private static final String WHEN_LOST = "If it is permanently lost, 'key rotate --lost' adds a new one";

    @Parameters(
            arity = "1..*",
            paramLabel = "FOLDER",
            description = "A directory written by 'key save', or a single key file.")
    private List<Path> places = List.of();

    @Option(
            names = "--member",
            paramLabel = "NAME",
            description = "The member whose keys to load, if the directories contain several members' keys for one"
                    + " ledger.")
    private @Nullable String member;

    /**
     * The planned action for one ledger.
     *
     * @param active the ledger's active keys that are not compromised
     * @param taken the saved keys to load, all of one member; empty if there are none, or {@code refusal} is set
     * @param refusal the reason why the saved keys must not be loaded into the directory, or null
     * @param notes messages for the user about the ledger's other keys
     */
    private record Plan(
            Path directory,
            List<LedgerKey> active,
            List<LedgerKey> taken,
            @Nullable String refusal,
            List<String> notes) {
        /** Returns the other members that have active keys in this ledger. {@code taken} must not be empty. */
        Stream<String> otherMembers() {
            return active.stream()
                    .map(LedgerKey::node)
                    .filter(name -> !name.equals(taken.get(0).node()));
        }
    }

    @Override
    public Integer call() throws IOException {
        root().requireDirectory("key load", "run it with -d on the server's machine");
        rejectDetachedCopy(root().directory());
        SavedKeys saved = SavedKeys.read(places);
        SavedCompromisedKeys compromises = SavedCompromisedKeys.read(places);
        List<Plan> plans = new ArrayList<>();
        for (DatabaseProvider ledger : LedgerOption.each(database())) {
            plans.add(plan(ledger, saved, compromises));
        }
        List<Plan> loads =
                plans.stream().filter(plan -> !plan.taken().isEmpty()).toList();
        if (!loads.isEmpty()) {
            requireKnownMember(plans, saved);
        }
        // Record the saved key compromises even if no key is left to load.
        for (Plan plan : plans) {
            for (String id : compromises.loadInto(plan.directory())) {
                messages().note("the compromise of key " + id + " is recorded again in " + plan.directory());
            }
        }
        List<String> rejections =
                plans.stream().map(Plan::refusal).filter(Objects::nonNull).toList();
        if (loads.isEmpty() && !rejections.isEmpty()) {
            throw new UsageException("nothing was loaded: " + rejections.get(0));
        }
        plans.forEach(plan -> plan.notes().forEach(messages()::note));
        // A shard that rejects the saved keys causes only a note. That case is normal: where the saved keys are another
        // member's, a restored server may already have created its own key.
        rejections.forEach(refusal -> messages().note("a shard is left as it is: " + refusal));
        if (loads.isEmpty()) {
            throw new IOException(
                    "nothing was loaded: no file in " + places + " has an active key of this database that may sign."
                            + " 'key --output table' shows the ids of the active keys");
        }
        load(loads, saved);
        return ExitCode.DONE;
    }

    private static void rejectDetachedCopy(Path directory) throws IOException {
        if (MemberFiles.isDetached(MemberFiles.dataDirectoryOf(directory))) {
            throw new UsageException("nothing was loaded: " + directory
                    + " is a detached copy, and would sign a fork of the ledger with the real keys. If it"
                    + " needs receipts, run 'key rotate --lost'. To replace the original, restore again"
                    + " without --detached");
        }
    }

    /** Determines which saved keys to load into one ledger, without changing anything. */
    private Plan plan(DatabaseProvider ledger, SavedKeys saved, SavedCompromisedKeys compromises) throws IOException {
        Path directory = Objects.requireNonNull(ledger.directory());
        List<String> notes = new ArrayList<>();
        List<LedgerKey> keys = withoutStolen(ledger, saved, compromises, notes);
        List<LedgerKey> active = keys.stream().filter(LedgerKey::active).toList();
        List<LedgerKey> usable = active.stream().filter(saved::has).toList();
        SavedKeys own = SavedKeys.inLedger(directory, keys);
        List<LedgerKey> present = active.stream().filter(own::has).toList();
        if (!usable.isEmpty()) {
            List<LedgerKey> taken = ofOneMember(usable);
            String refusal = rejectionReason(directory, taken.get(0).node(), present);
            return new Plan(directory, active, refusal == null ? taken : List.of(), refusal, notes);
        }
        if (present.isEmpty()) {
            notes.add(directory + " still has no private key. " + WHEN_LOST);
        }
        if (keys.stream().anyMatch(saved::has)) {
            notes.add("the saved keys of " + directory + " are retired, and can no longer sign");
        }
        return new Plan(directory, active, List.of(), null, notes);
    }

    /** Rejects a {@code --member} for which no active key was saved. */
    private void requireKnownMember(List<Plan> plans, SavedKeys saved) {
        List<String> names = plans.stream()
                .flatMap(plan -> plan.active().stream())
                .filter(saved::has)
                .map(LedgerKey::node)
                .distinct()
                .sorted()
                .toList();
        if (member != null && !names.contains(member)) {
            throw new UsageException("--member: expected one of " + Text.printable(names.toString()) + ", found '"
                    + Text.printable(member) + "'");
        }
    }

    private void load(List<Plan> plans, SavedKeys saved) throws IOException {
        for (Plan plan : plans) {
            for (LedgerKey key : plan.taken()) {
                out().line(saved.loadInto(plan.directory(), key).toString());
            }
        }
        List<String> others =
                plans.stream().flatMap(Plan::otherMembers).distinct().sorted().toList();
        if (!others.isEmpty()) {
            messages()
                    .note("a member that starts without its key makes a new one. If that happens to "
                            + Text.printable(String.join(" or ", others))
                            + ", run 'key save' there, and distribute the new output of 'key list'");
        }
    }

    /**
     * Returns a ledger's keys, except those that the ledger or the saved files record as compromised. Adds a note for
     * each omitted key that is active or saved.
     */
    private static List<LedgerKey> withoutStolen(
            DatabaseProvider ledger, SavedKeys saved, SavedCompromisedKeys compromises, List<String> notes)
            throws IOException {
        Set<String> recorded = ledger.reading(db -> db.proofs().stolenKeys()).keySet();
        List<LedgerKey> keys = new ArrayList<>();
        for (LedgerKey key : ledger.reading(db -> db.proofs().keys())) {
            String id = key.key().keyId();
            if (!recorded.contains(id) && !compromises.has(key.key())) {
                keys.add(key);
            } else if (key.active() || saved.has(key)) {
                notes.add("key " + id + " was compromised, so it is not loaded and is treated as permanently lost");
            }
        }
        return keys;
    }

    /**
     * Returns the reason why a member's keys must not be loaded, namely that the directory already has an active
     * private key of another member; otherwise null.
     */
    private static @Nullable String rejectionReason(Path directory, String member, List<LedgerKey> present) {
        for (LedgerKey key : present) {
            if (!key.node().equals(member)) {
                return directory + " has the key of member "
                        + Text.printable(key.node())
                        + ", and a server may have those of only one. To give it the key of " + Text.printable(member)
                        + ", first delete keys/" + key.key().keyId() + ".pem there";
            }
        }
        return null;
    }

    /**
     * Selects the keys of a single member, because a server with the keys of two members could sign for both. If a
     * shard has no saved key of the member that {@code --member} names, another member's keys are selected.
     */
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
