package io.blockdb.cli.prove;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.backend.ServerTexts;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.RemoteShards;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.MemberFiles;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.VerifierKey;
import io.blockdb.service.KeyChange;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base class of the commands that change the signing keys of all shards. */
abstract class KeyChangeCommand extends BaseCommand {
    @Option(
            names = "--receipt",
            paramLabel = "FILE",
            description = "Write a receipt for the new key's ledger entry, with a checkpoint signed by the old key.")
    private @Nullable Path receiptFile;

    @Option(
            names = "--author",
            paramLabel = "NAME",
            defaultValue = "",
            description = "The author to record; default: none. A server records the authenticated principal.")
    private String author;

    @Mixin
    private LedgerOption ledger;

    /**
     * A shard whose signing key is to be changed.
     *
     * @param name the shard's name in messages
     * @param others the other cluster members that hold a replica of the shard
     */
    private record Target(DatabaseProvider source, String name, Set<String> others) {}

    /** Applies a key change to the selected ledger or to all shards, and prints the new public keys. */
    final void change(KeyChange change) throws IOException {
        if (change == KeyChange.REPLACE_LOST && receiptFile != null) {
            throw new UsageException("--receipt cannot be combined with --lost: no older key signs for the new one");
        }
        if (!author.isEmpty() && root().remote()) {
            throw new UsageException("--author: a server records the logged-in principal as the author");
        }
        ReceiptFile.check(receiptFile);
        List<DatabaseProvider> all = ledger.all(database());
        if (all.size() > 1 && receiptFile != null) {
            throw new UsageException("--receipt is about one ledger, and each shard has its own: add --ledger ID");
        }
        List<KeyRotation> done = new ArrayList<>();
        if (all.size() == 1) {
            all.get(0).signing(db -> change(db, change, isShard(db), done));
        } else {
            List<Target> targets = targets(all, change);
            changeEach(change == KeyChange.ROTATE ? readyToRotate(all, targets) : targets, change, done);
        }
        if (done.isEmpty()) {
            messages().note(ServerTexts.NO_KEY_IS_LOST + ", so nothing was changed");
        } else if (receiptFile != null) {
            Receipt handover = done.get(0).handover();
            if (handover == null) {
                throw new IOException("there is no receipt to write: no older key signed for the new one");
            }
            ReceiptFile.write(receiptFile, handover);
        }
        if (!done.isEmpty()) {
            warnOfSurvivors();
        }
        if (!done.isEmpty() && change != KeyChange.PREPARE) {
            messages().note("now save the private keys with 'key save', and distribute the output of 'key list'");
        }
    }

    /**
     * Warns if the data directory was restored from a cluster, because the key change makes its ledger diverge from any
     * surviving members. A live member's directory would have rejected the key change, so a directory that still lists
     * members must be a restored one.
     */
    private void warnOfSurvivors() throws IOException {
        Path directory = database().directory();
        if (directory != null && MemberFiles.namesMembers(MemberFiles.dataDirectoryOf(directory))) {
            messages()
                    .warning("this directory was restored from a cluster, and adding the key wrote a new block. A"
                            + " surviving member would have different blocks, and would reject this server. In that"
                            + " case, restore again into an empty directory, start it with the survivors, and repeat"
                            + " this command with --url");
        }
    }

    private static boolean isShard(Database db) throws IOException {
        return db instanceof EmbeddedDatabase local && local.database().shard().layout() != null;
    }

    /**
     * Changes the key of every target, and then throws the first failure, if any. One failing shard must not prevent
     * the other shards from getting a working key.
     */
    private void changeEach(List<Target> targets, KeyChange change, List<KeyRotation> done) throws IOException {
        IOException first = null;
        for (Target target : targets) {
            try {
                target.source().signing(db -> change(db, change, true, done));
            } catch (IOException e) {
                messages().note(target.name() + " has failed: " + ErrorReport.text(e));
                first = first == null ? e : first;
            }
        }
        if (first != null) {
            throw first;
        }
    }

    /**
     * Changes one ledger's key, prints the new key and adds the result to {@code done}. Returns whether the key was
     * changed.
     *
     * @param shard whether the ledger is a shard, in which case it is no error that {@code --lost} finds no lost key
     */
    private boolean change(Database db, KeyChange change, boolean shard, List<KeyRotation> done) throws IOException {
        KeyRotation rotation;
        try {
            rotation = db.maintenance().changeKey(change, author);
        } catch (IllegalArgumentException e) {
            if (shard && ServerTexts.saysNoKeyIsLost(e)) {
                return false;
            }
            throw e;
        }
        for (VerifierKey retired : rotation.retired()) {
            messages().note("key " + retired.keyId() + " is retired; what it signed stays valid");
        }
        if (rotation.handover() == null && done.stream().allMatch(earlier -> earlier.handover() != null)) {
            messages()
                    .note("no older key signed for the new one: give the new key to every verifier yourself. 'key list'"
                            + " prints all keys, also those of other members");
        }
        out().line(rotation.key().toString());
        return done.add(rotation);
    }

    /**
     * Returns the shards whose keys to change. Shards that the queried server does not hold are skipped, unless lost
     * keys are being replaced. The server would forward their requests, and not always to the same member.
     */
    private List<Target> targets(List<DatabaseProvider> all, KeyChange change) throws IOException {
        RemoteDatabase server = RemoteShards.serverOf(database());
        ShardHolders holders = server == null || change == KeyChange.REPLACE_LOST ? null : ShardHolders.ask(server);
        List<Target> targets = new ArrayList<>();
        List<Integer> elsewhere = new ArrayList<>();
        for (int i = 0; i < all.size(); i++) {
            DatabaseProvider source = all.get(i);
            if (holders == null || holders.isHere(i)) {
                targets.add(new Target(source, name(all, i), holders == null ? Set.of() : holders.others(i)));
            } else {
                elsewhere.add(i);
            }
        }
        if (targets.isEmpty()) {
            throw new IOException("this server holds no shard now. 'cluster status' shows the members that do");
        }
        if (!elsewhere.isEmpty()) {
            messages()
                    .note("this member has no keys of shards " + elsewhere + ": run the command on their members too");
        }
        return targets;
    }

    /**
     * Returns the shards to rotate, after checking that none is likely to fail. A partial rotation is harmful:
     * verifiers need the new key list as soon as one key is retired, and printing that list needs every shard.
     *
     * <p>So each shard first signs a checkpoint. Then, unless some shards already have a prepared key, each shard
     * prepares a key, which exercises all steps of a rotation but the last.
     */
    private List<Target> readyToRotate(List<DatabaseProvider> all, List<Target> targets) throws IOException {
        for (int shard = 0; shard < all.size(); shard++) {
            check(name(all, shard), all.get(shard), db -> db.proofs().checkpoint());
        }
        List<Target> prepared = prepared(targets);
        if (!prepared.isEmpty()) {
            return prepared;
        }
        for (Target target : targets) {
            check(target.name(), target.source(), this::prepare);
        }
        return targets;
    }

    /**
     * Prepares the next key of a ledger. Returns false for a server of release 0.3.0, which can only rotate in one
     * step.
     */
    private boolean prepare(Database db) throws IOException {
        try {
            KeyRotation unused = db.maintenance().changeKey(KeyChange.PREPARE, author);
            return true;
        } catch (RemoteDatabase.CannotPrepareException e) {
            return false;
        }
    }

    private static String name(List<DatabaseProvider> all, int number) {
        Path directory = all.get(number).directory();
        return directory == null ? "shard " + number : directory.toString();
    }

    private void check(String name, DatabaseProvider source, DatabaseProvider.Work<?> trial) throws IOException {
        try {
            source.signing(trial);
        } catch (IOException e) {
            messages()
                    .note("no key was retired, because " + name + " has failed. Correct that, and run 'key prepare' and"
                            + " 'key rotate'. To change one shard now, add --ledger ID");
            throw e;
        }
    }

    /**
     * Returns the shards that have a prepared key, that is, two active keys of one member. If there are any, only those
     * shards are rotated. Otherwise, repeating an interrupted rotation would rotate the finished shards again, to keys
     * that no verifier has.
     */
    private List<Target> prepared(List<Target> targets) throws IOException {
        List<Target> prepared = new ArrayList<>();
        for (Target target : targets) {
            List<String> names = target.source().reading(db -> db.proofs().keys()).stream()
                    .filter(key -> key.active() && !target.others().contains(key.node()))
                    .map(LedgerKey::node)
                    .toList();
            if (Set.copyOf(names).size() < names.size()) {
                prepared.add(target);
            }
        }
        if (!prepared.isEmpty() && prepared.size() < targets.size()) {
            messages().note("only the shards with a prepared key are changed; repeat the command to change all");
        }
        return prepared;
    }
}
