package io.blockdb.raft.log;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.PasswordHash;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.Totals;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the batches of a proposal, which follow the {@link ProposalHeader} in a Raft log entry.
 *
 * <pre>
 *   varint batches, then for each:
 *     text author | u8 length of the request id, 0 for none | request id
 *     | varint conditions and operations, then for each condition: u8 type | its fields in the order of {@link #write}
 *     and then for each operation: u8 type | its fields in the order of {@link #write} | u8 length of the salt | salt
 * </pre>
 *
 * <p>Three types are markers, which are counted as conditions:
 *
 * <ul>
 *   <li>Type 27 has no fields. A batch without it is validated
 *       {@link Batch#byFormerRules by the rules of older releases}, which never write it.
 *   <li>Type 35 carries a {@link Batch.RuleCheck}: varint entries | varint violations | a varint for each.
 *   <li>Type 40 has no fields. A batch without it {@link Batch#countingDeletedKeys counts the deleted keys} in its
 *       range conditions against the limit.
 * </ul>
 *
 * <p>Strings and byte arrays are prefixed with their length as a varint. Members of different releases read each
 * other's entries, so a type never changes, and a new one gets the next number. A member stops at an unknown type until
 * it is upgraded, so it never diverges from the others.
 */
public final class ProposalCodec {
    private static final int PUT = 1;
    private static final int DELETE = 2;
    private static final int CREATE_TABLE = 3;
    private static final int ALTER_TABLE = 4;
    private static final int ADD_KEY = 5;
    private static final int RETIRE_KEY = 6;
    private static final int ERASE = 7;
    private static final int RAISE_LEVEL = 8;
    private static final int ADD_PRINCIPAL = 9;
    private static final int CHANGE_GRANTS = 10;
    private static final int REMOVE_PRINCIPAL = 11;
    private static final int ADD_TOKEN = 12;
    private static final int REVOKE_TOKEN = 13;
    private static final int SET_PASSWORD = 14;
    private static final int SET_TOKEN = 15;
    private static final int UNCHANGED = 16;
    private static final int ABSENT = 17;
    private static final int RANGE_UNCHANGED = 18;
    private static final int END_TRANSACTION = 19;
    private static final int CREATE_INDEX = 20;
    private static final int DELETE_INDEX = 21;
    private static final int CREATE_UNIQUE_INDEX = 22;
    private static final int PREPARE = 23;
    private static final int DECIDE = 24;
    private static final int END_PART = 25;
    private static final int DECLARE_SHARDS = 26;
    private static final int CURRENT_RULES = 27;
    private static final int SET_RETENTION = 28;
    private static final int PLACE_HOLD = 29;
    private static final int RELEASE_HOLD = 30;
    private static final int SWEEP = 31;
    private static final int SET_PROVED = 32;
    private static final int ADD_ROOT = 33;
    private static final int SET_IDENTITY = 34;
    private static final int RULE_CHECK = 35;
    private static final int SET_RULE = 36;
    private static final int SET_IMPLICIT_TABLES = 37;
    private static final int ADD_IF_UNCHANGED = 38;
    private static final int SET_GROUP = 39;
    private static final int SKIPS_DELETED_KEYS = 40;
    private static final int RECORD_BREAK = 41;
    private static final int ADD_TOTALS = 42;

    private ProposalCodec() {}

    /** Encodes the batches of a proposal, after its header. */
    public static void write(ByteWriter out, List<Batch> batches) {
        out.varint(batches.size());
        for (Batch batch : batches) {
            write(out, batch);
        }
    }

    static void write(ByteWriter out, Batch batch) {
        out.text(batch.author());
        byte[] requestId = batch.requestId();
        out.u8(requestId == null ? 0 : requestId.length);
        if (requestId != null) {
            out.bytes(requestId);
        }
        List<Operation> operations = batch.operations();
        boolean marked = !batch.hasFormerRules() && dependsOnRules(batch);
        Batch.RuleCheck check = batch.ruleCheck();
        boolean checked = !check.equals(Batch.RuleCheck.NONE);
        boolean skips = !batch.countsDeletedKeys() && hasRanges(batch);
        out.varint((marked ? 1 : 0)
                + (skips ? 1 : 0)
                + (checked ? 1 : 0)
                + batch.conditions().size()
                + operations.size());
        if (marked) {
            out.u8(CURRENT_RULES);
        }
        if (skips) {
            out.u8(SKIPS_DELETED_KEYS);
        }
        if (checked) {
            out.u8(RULE_CHECK).varint(check.entries()).varint(check.violations().size());
            check.violations().forEach(out::varint);
        }
        for (Condition condition : batch.conditions()) {
            write(out, condition);
        }
        for (int i = 0; i < operations.size(); i++) {
            write(out, operations.get(i));
            byte[] salt = batch.salt(i);
            out.u8(salt.length).bytes(salt);
        }
    }

    /** Returns whether older releases might validate a batch differently, because it has conditions or erasures. */
    public static boolean dependsOnRules(Batch batch) {
        return !batch.conditions().isEmpty() || batch.operations().stream().anyMatch(Operation.Erase.class::isInstance);
    }

    /** Returns whether a batch has a condition on a key range. */
    public static boolean hasRanges(Batch batch) {
        return batch.conditions().stream().anyMatch(Condition.RangeUnchanged.class::isInstance);
    }

    private static void write(ByteWriter out, Condition condition) {
        if (condition instanceof Condition.Unchanged unchanged) {
            out.u8(UNCHANGED).text(unchanged.table().toString());
            out.sized(unchanged.key());
            out.i64(unchanged.sequence());
        } else if (condition instanceof Condition.Absent absent) {
            out.u8(ABSENT).text(absent.table().toString());
            out.sized(absent.key());
        } else if (condition instanceof Condition.RangeUnchanged unchanged) {
            out.u8(RANGE_UNCHANGED).text(unchanged.table().toString());
            bound(out, unchanged.range().from());
            bound(out, unchanged.range().to());
            out.i64(unchanged.entries()).i64(unchanged.timeMicros());
        }
    }

    private static void bound(ByteWriter out, byte @Nullable [] bound) {
        out.u8(bound == null ? 0 : 1);
        if (bound != null) {
            out.sized(bound);
        }
    }

    private static byte @Nullable [] bound(ByteReader in) throws CorruptionException, MalformedException {
        return in.u8() == 0 ? null : in.sized();
    }

    private static void write(ByteWriter out, Operation operation) {
        if (operation instanceof Operation.Put put) {
            out.u8(PUT).text(put.table().toString());
            out.sized(put.key());
            out.sized(put.value());
            out.i64(put.expiresAt());
        } else if (operation instanceof Operation.Delete delete) {
            out.u8(DELETE).text(delete.table().toString());
            out.sized(delete.key());
        } else if (operation instanceof Operation.CreateTable create) {
            out.u8(CREATE_TABLE).text(create.table().toString());
            out.text(create.policy().toString());
            out.u8(create.erasable() ? 1 : 0);
        } else if (operation instanceof Operation.AlterTable alter) {
            out.u8(ALTER_TABLE).text(alter.table().toString());
            out.u8(alter.erasable() ? 1 : 0);
        } else if (operation instanceof Operation.SetProved set) {
            out.u8(SET_PROVED).text(set.table().toString()).u8(set.proved() ? 1 : 0);
        } else if (operation instanceof Operation.SetRule set) {
            out.u8(SET_RULE).text(set.table().toString()).text(set.condition());
        } else if (operation instanceof Operation.SetImplicitTables set) {
            out.u8(SET_IMPLICIT_TABLES).u8(set.allowed() ? 1 : 0);
        } else if (operation instanceof Operation.AddRoot add) {
            out.u8(ADD_ROOT).text(add.table().toString()).sized(add.root().encode());
        } else if (operation instanceof Operation.AddTotals add) {
            out.u8(ADD_TOTALS).text(add.table().toString()).sized(add.totals().encode());
        } else if (operation instanceof Operation.AddKey add) {
            out.u8(ADD_KEY).text(add.key().toString());
            out.text(add.node());
        } else if (operation instanceof Operation.RetireKey retire) {
            out.u8(RETIRE_KEY).text(retire.key().toString());
            out.text(retire.node());
        } else if (operation instanceof Operation.Erase erase) {
            out.u8(ERASE).i64(erase.sequence()).text(erase.reason());
        } else if (operation instanceof Operation.RaiseLevel raise) {
            out.u8(RAISE_LEVEL).varint(raise.level()).text(raise.writer());
        } else if (operation instanceof Operation.EndTransaction end) {
            out.u8(END_TRANSACTION).text(end.transaction());
            out.u8(end.committed() ? 1 : 0);
            out.text(end.reason());
        } else if (operation instanceof Operation.CreateIndex create) {
            out.u8(create.unique() ? CREATE_UNIQUE_INDEX : CREATE_INDEX)
                    .text(create.table().toString());
            out.text(create.name());
            out.text(create.fields());
        } else if (operation instanceof Operation.DeleteIndex delete) {
            out.u8(DELETE_INDEX).text(delete.table().toString());
            out.text(delete.name());
        } else {
            writeOfRetention(out, operation);
        }
    }

    private static void writeOfRetention(ByteWriter out, Operation operation) {
        if (operation instanceof Operation.SetRetention set) {
            out.u8(SET_RETENTION).text(set.table().toString()).i64(set.keep()).i64(set.eraseAfter());
        } else if (operation instanceof Operation.PlaceHold place) {
            out.u8(PLACE_HOLD).text(place.name()).text(place.table().toString());
            out.sized(place.prefix()).text(place.reason());
        } else if (operation instanceof Operation.ReleaseHold release) {
            out.u8(RELEASE_HOLD).text(release.name()).text(release.reason());
        } else if (operation instanceof Operation.RecordBreak recorded) {
            out.u8(RECORD_BREAK).sized(recorded.key()).sized(recorded.value());
        } else if (operation instanceof Operation.Sweep sweep) {
            out.u8(SWEEP).text(sweep.table().toString());
            out.i64(sweep.rule()).i64(sweep.next()).i64(sweep.held()).i64(sweep.seen());
        } else {
            writeOfShards(out, operation);
        }
    }

    private static void writeOfShards(ByteWriter out, Operation operation) {
        if (operation instanceof Operation.Prepare prepare) {
            out.u8(PREPARE)
                    .text(prepare.transaction())
                    .bytes(prepare.home().toBytes())
                    .i64(prepare.age());
        } else if (operation instanceof Operation.Decide decide) {
            out.u8(DECIDE).text(decide.transaction()).varint(decide.parts().size());
            for (CommitRecord.Part part : decide.parts()) {
                out.bytes(part.ledger().toBytes())
                        .i64(part.prepared())
                        .varint(part.entries())
                        .bytes(part.digest().toBytes());
            }
        } else if (operation instanceof Operation.EndPart end) {
            out.u8(END_PART).text(end.transaction()).i64(end.decision());
        } else if (operation instanceof Operation.DeclareShards declare) {
            out.u8(DECLARE_SHARDS).sized(declare.layout().encode());
        } else {
            writeAccess(out, operation);
        }
    }

    private static void writeAccess(ByteWriter out, Operation operation) {
        if (operation instanceof Operation.AddPrincipal add) {
            out.u8(ADD_PRINCIPAL).text(add.principal().id());
            out.text(add.principal().name());
            grants(out, add.principal().grants());
        } else if (operation instanceof Operation.ChangeGrants change) {
            out.u8(CHANGE_GRANTS).text(change.principal());
            grants(out, change.granted());
            grants(out, change.revoked());
        } else if (operation instanceof Operation.RemovePrincipal remove) {
            out.u8(REMOVE_PRINCIPAL).text(remove.principal());
        } else if (operation instanceof Operation.AddToken add) {
            out.u8(ADD_TOKEN).text(add.token().principal());
            out.text(add.token().id());
            out.text(add.token().label());
            out.i64(add.token().expiresAt());
        } else if (operation instanceof Operation.RevokeToken revoke) {
            out.u8(REVOKE_TOKEN).text(revoke.principal());
            out.text(revoke.token());
        } else if (operation instanceof Operation.SetPassword set) {
            out.u8(SET_PASSWORD).text(set.principal());
            out.varint(set.hash().rounds());
            out.sized(set.hash().salt());
            out.sized(set.hash().hash());
        } else if (operation instanceof Operation.SetToken set) {
            out.u8(SET_TOKEN).text(set.principal());
            out.text(set.token());
            out.sized(set.digest());
        } else if (operation instanceof Operation.SetIdentity set) {
            out.u8(SET_IDENTITY).text(set.principal());
            out.text(set.identity().issuer());
            out.text(set.identity().subject());
            out.text(set.identity().name());
        } else if (operation instanceof Operation.AddIfUnchanged guarded) {
            Principal principal = guarded.add().principal();
            grants(out.u8(ADD_IF_UNCHANGED).text(principal.id()).text(principal.name()), principal.grants());
            out.i64(guarded.entries());
        } else if (operation instanceof Operation.SetGroup set) {
            out.u8(SET_GROUP).text(set.principal());
            out.text(set.group().issuer())
                    .text(set.group().claim())
                    .text(set.group().value());
        } else {
            throw new IllegalArgumentException("no bytes are defined for " + operation);
        }
    }

    private static void grants(ByteWriter out, List<Grant> grants) {
        out.varint(grants.size());
        for (Grant grant : grants) {
            out.text(grant.role().toString());
            TableName table = grant.table();
            out.text(table == null ? "" : table.toString());
        }
    }

    /**
     * Decodes the batches of a proposal, and hashes their entries ({@link Batch#prepare}).
     *
     * @throws CorruptionException if the bytes are malformed, or contain a type of a newer release
     */
    public static List<Batch> read(ByteReader in) throws CorruptionException {
        try {
            int count = length(in);
            List<Batch> batches = new ArrayList<>(Math.min(count, 1 << 16));
            for (int i = 0; i < count; i++) {
                batches.add(readBatch(in));
            }
            in.expectEnd("proposal");
            return batches;
        } catch (IllegalArgumentException | MalformedException e) {
            throw in.corrupt(0, "the proposal cannot be read: " + e.getMessage());
        }
    }

    private static Batch readBatch(ByteReader in) throws CorruptionException, MalformedException {
        String author = in.text();
        int idLength = in.u8();
        byte @Nullable [] requestId = idLength == 0 ? null : in.bytes(idLength);
        int count = length(in);
        List<Operation> operations = new ArrayList<>(count);
        List<byte[]> salts = new ArrayList<>(count);
        List<Condition> conditions = new ArrayList<>(0);
        boolean marked = false;
        boolean skips = false;
        Batch.RuleCheck check = Batch.RuleCheck.NONE;
        for (int i = 0; i < count; i++) {
            int type = in.u8();
            if (type == CURRENT_RULES) {
                marked = true;
            } else if (type == SKIPS_DELETED_KEYS) {
                skips = true;
            } else if (type == RULE_CHECK) {
                check = new Batch.RuleCheck(in.varint(), numbers(in));
            } else if (type == UNCHANGED) {
                conditions.add(new Condition.Unchanged(table(in), in.sized(), in.i64()));
            } else if (type == ABSENT) {
                conditions.add(new Condition.Absent(table(in), in.sized()));
            } else if (type == RANGE_UNCHANGED) {
                conditions.add(new Condition.RangeUnchanged(
                        table(in), KeyRange.between(bound(in), bound(in)), in.i64(), in.i64()));
            } else {
                operations.add(readOperation(type, in));
                salts.add(in.bytes(in.u8()));
            }
        }
        Batch batch = new Batch(author, operations, salts, requestId, conditions)
                .checked(check)
                .prepare();
        if (!marked) {
            return batch.byFormerRules();
        }
        return skips ? batch : batch.countingDeletedKeys();
    }

    private static Operation readOperation(int type, ByteReader in) throws CorruptionException, MalformedException {
        return switch (type) {
            case PUT -> new Operation.Put(table(in), in.sized(), in.sized(), in.i64());
            case DELETE -> new Operation.Delete(table(in), in.sized());
            case CREATE_TABLE -> new Operation.CreateTable(table(in), TablePolicy.parse(in.text()), in.u8() == 1);
            case ALTER_TABLE -> new Operation.AlterTable(table(in), in.u8() == 1);
            case SET_PROVED -> new Operation.SetProved(table(in), in.u8() == 1);
            case SET_RULE -> new Operation.SetRule(table(in), in.text());
            case SET_IMPLICIT_TABLES -> new Operation.SetImplicitTables(in.u8() == 1);
            case ADD_ROOT -> new Operation.AddRoot(table(in), StateRoot.parse(in.sized()));
            case ADD_TOTALS -> new Operation.AddTotals(table(in), Totals.parse(in.sized()));
            case ADD_KEY -> new Operation.AddKey(VerifierKey.parse(in.text()), in.text());
            case RETIRE_KEY -> new Operation.RetireKey(VerifierKey.parse(in.text()), in.text());
            case ERASE -> new Operation.Erase(in.i64(), in.text());
            case RAISE_LEVEL -> new Operation.RaiseLevel(length(in), in.text());
            case END_TRANSACTION -> new Operation.EndTransaction(in.text(), in.u8() == 1, in.text());
            case CREATE_INDEX -> new Operation.CreateIndex(table(in), in.text(), in.text(), false);
            case CREATE_UNIQUE_INDEX -> new Operation.CreateIndex(table(in), in.text(), in.text(), true);
            case DELETE_INDEX -> new Operation.DeleteIndex(table(in), in.text());
            case SET_RETENTION -> new Operation.SetRetention(table(in), in.i64(), in.i64());
            case PLACE_HOLD -> new Operation.PlaceHold(in.text(), table(in), in.sized(), in.text());
            case RELEASE_HOLD -> new Operation.ReleaseHold(in.text(), in.text());
            case SWEEP -> new Operation.Sweep(table(in), in.i64(), in.i64(), in.i64(), in.i64());
            case RECORD_BREAK -> new Operation.RecordBreak(in.sized(), in.sized());
            case PREPARE -> new Operation.Prepare(in.text(), LedgerId.of(in.bytes(LedgerId.LENGTH)), in.i64());
            case DECIDE -> new Operation.Decide(in.text(), parts(in));
            case END_PART -> new Operation.EndPart(in.text(), in.i64());
            case DECLARE_SHARDS -> new Operation.DeclareShards(ShardLayout.parse(in.sized()));
            case ADD_PRINCIPAL -> new Operation.AddPrincipal(Principal.of(in.text(), in.text(), grants(in)));
            case CHANGE_GRANTS -> new Operation.ChangeGrants(in.text(), grants(in), grants(in));
            case REMOVE_PRINCIPAL -> new Operation.RemovePrincipal(in.text());
            case ADD_TOKEN -> new Operation.AddToken(new ApiToken(in.text(), in.text(), in.text(), in.i64(), true));
            case REVOKE_TOKEN -> new Operation.RevokeToken(in.text(), in.text());
            case SET_PASSWORD ->
                new Operation.SetPassword(in.text(), PasswordHash.kept(length(in), in.sized(), in.sized()));
            case SET_IDENTITY -> new Operation.SetIdentity(in.text(), new Identity(in.text(), in.text(), in.text()));
            case ADD_IF_UNCHANGED ->
                new Operation.AddIfUnchanged(
                        new Operation.AddPrincipal(Principal.of(in.text(), in.text(), grants(in))), in.i64());
            case SET_GROUP -> new Operation.SetGroup(in.text(), new Group(in.text(), in.text(), in.text()));
            case SET_TOKEN -> new Operation.SetToken(in.text(), in.text(), in.sized());
            default ->
                throw in.corrupt(
                        0,
                        "operation of type " + type + ": a newer release of BlockDB proposed it; update this member");
        };
    }

    private static int length(ByteReader in) throws CorruptionException {
        return in.varint(Integer.MAX_VALUE, "a length");
    }

    private static List<Integer> numbers(ByteReader in) throws CorruptionException {
        List<Integer> numbers = new ArrayList<>();
        for (int left = length(in); left > 0; left--) {
            numbers.add(length(in));
        }
        return numbers;
    }

    private static List<CommitRecord.Part> parts(ByteReader in) throws CorruptionException {
        List<CommitRecord.Part> parts = new ArrayList<>();
        for (int left = length(in); left > 0; left--) {
            parts.add(new CommitRecord.Part(
                    LedgerId.of(in.bytes(LedgerId.LENGTH)), in.i64(), length(in), Hash.of(in.bytes(Hash.LENGTH))));
        }
        return parts;
    }

    private static TableName table(ByteReader in) throws CorruptionException {
        return TableName.of(in.text());
    }

    private static List<Grant> grants(ByteReader in) throws CorruptionException {
        int count = length(in);
        List<Grant> grants = new ArrayList<>(Math.min(count, Principal.GRANTS_MAX));
        for (int i = 0; i < count; i++) {
            Role role = Role.parse(in.text());
            String table = in.text();
            grants.add(new Grant(role, table.isEmpty() ? null : TableName.of(table)));
        }
        return grants;
    }
}
