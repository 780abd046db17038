package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.PasswordHash;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Condition;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.VerifierKey;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The batches of a proposal as bytes, behind the {@link ProposalHead}.
 *
 * <pre>
 *   varint batches, then for each:
 *     text author | u8 length of the request id, 0 for none | request id
 *     | varint conditions and operations, then for each condition: u8 type | its fields in the order of {@link #write}
 *     and then for each operation: u8 type | its fields in the order of {@link #write} | u8 length of the salt | salt
 * </pre>
 *
 * <p>A text and an array of bytes begin with their length as a varint. Members of different releases read each other's entries, so
 * a type never changes; a new one gets the next number. A member that does not know a type stops there until it is
 * updated, so it never decides otherwise than the others.
 */
final class ProposalCodec {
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

    private ProposalCodec() {}

    /** Appends the batches to a proposal. */
    static void write(ByteWriter out, List<Batch> batches) {
        out.varint(batches.size());
        for (Batch batch : batches) {
            text(out, batch.author());
            byte[] requestId = batch.requestId();
            out.u8(requestId == null ? 0 : requestId.length);
            if (requestId != null) {
                out.bytes(requestId);
            }
            List<Operation> operations = batch.operations();
            out.varint(batch.conditions().size() + operations.size());
            for (Condition condition : batch.conditions()) {
                write(out, condition);
            }
            for (int i = 0; i < operations.size(); i++) {
                write(out, operations.get(i));
                byte[] salt = batch.salt(i);
                out.u8(salt.length).bytes(salt);
            }
        }
    }

    private static void write(ByteWriter out, Condition condition) {
        if (condition instanceof Condition.Unchanged unchanged) {
            text(out.u8(UNCHANGED), unchanged.table().toString());
            bytes(out, unchanged.key());
            out.i64(unchanged.sequence());
        } else if (condition instanceof Condition.Absent absent) {
            text(out.u8(ABSENT), absent.table().toString());
            bytes(out, absent.key());
        } else if (condition instanceof Condition.RangeUnchanged unchanged) {
            text(out.u8(RANGE_UNCHANGED), unchanged.table().toString());
            bound(out, unchanged.range().from());
            bound(out, unchanged.range().to());
            out.i64(unchanged.entries()).i64(unchanged.timeMicros());
        }
    }

    private static void bound(ByteWriter out, byte @Nullable [] bound) {
        out.u8(bound == null ? 0 : 1);
        if (bound != null) {
            bytes(out, bound);
        }
    }

    private static byte @Nullable [] bound(ByteReader in) throws CorruptionException, MalformedException {
        return in.u8() == 0 ? null : bytes(in);
    }

    private static void write(ByteWriter out, Operation operation) {
        if (operation instanceof Operation.Put put) {
            text(out.u8(PUT), put.table().toString());
            bytes(out, put.key());
            bytes(out, put.value());
            out.i64(put.expiresAt());
        } else if (operation instanceof Operation.Delete delete) {
            text(out.u8(DELETE), delete.table().toString());
            bytes(out, delete.key());
        } else if (operation instanceof Operation.CreateTable create) {
            text(out.u8(CREATE_TABLE), create.table().toString());
            text(out, create.policy().toString());
            out.u8(create.erasable() ? 1 : 0);
        } else if (operation instanceof Operation.AlterTable alter) {
            text(out.u8(ALTER_TABLE), alter.table().toString());
            out.u8(alter.erasable() ? 1 : 0);
        } else if (operation instanceof Operation.AddKey add) {
            text(out.u8(ADD_KEY), add.key().toString());
            text(out, add.node());
        } else if (operation instanceof Operation.RetireKey retire) {
            text(out.u8(RETIRE_KEY), retire.key().toString());
            text(out, retire.node());
        } else if (operation instanceof Operation.Erase erase) {
            text(out.u8(ERASE).i64(erase.sequence()), erase.reason());
        } else if (operation instanceof Operation.RaiseLevel raise) {
            text(out.u8(RAISE_LEVEL).varint(raise.level()), raise.writer());
        } else if (operation instanceof Operation.EndTransaction end) {
            text(out.u8(END_TRANSACTION), end.transaction());
            out.u8(end.committed() ? 1 : 0);
            text(out, end.reason());
        } else if (operation instanceof Operation.CreateIndex create) {
            text(
                    out.u8(create.unique() ? CREATE_UNIQUE_INDEX : CREATE_INDEX),
                    create.table().toString());
            text(out, create.name());
            text(out, create.fields());
        } else if (operation instanceof Operation.DeleteIndex delete) {
            text(out.u8(DELETE_INDEX), delete.table().toString());
            text(out, delete.name());
        } else {
            writeAccess(out, operation);
        }
    }

    private static void writeAccess(ByteWriter out, Operation operation) {
        if (operation instanceof Operation.AddPrincipal add) {
            text(out.u8(ADD_PRINCIPAL), add.principal().id());
            text(out, add.principal().name());
            grants(out, add.principal().grants());
        } else if (operation instanceof Operation.ChangeGrants change) {
            text(out.u8(CHANGE_GRANTS), change.principal());
            grants(out, change.granted());
            grants(out, change.revoked());
        } else if (operation instanceof Operation.RemovePrincipal remove) {
            text(out.u8(REMOVE_PRINCIPAL), remove.principal());
        } else if (operation instanceof Operation.AddToken add) {
            text(out.u8(ADD_TOKEN), add.token().principal());
            text(out, add.token().id());
            text(out, add.token().label());
            out.i64(add.token().expiresAt());
        } else if (operation instanceof Operation.RevokeToken revoke) {
            text(out.u8(REVOKE_TOKEN), revoke.principal());
            text(out, revoke.token());
        } else if (operation instanceof Operation.SetPassword set) {
            text(out.u8(SET_PASSWORD), set.principal());
            out.varint(set.hash().rounds());
            bytes(out, set.hash().salt());
            bytes(out, set.hash().hash());
        } else if (operation instanceof Operation.SetToken set) {
            text(out.u8(SET_TOKEN), set.principal());
            text(out, set.token());
            bytes(out, set.digest());
        } else {
            throw new IllegalArgumentException("no bytes are defined for " + operation);
        }
    }

    private static void text(ByteWriter out, String text) {
        bytes(out, text.getBytes(UTF_8));
    }

    private static void bytes(ByteWriter out, byte[] bytes) {
        out.varint(bytes.length).bytes(bytes);
    }

    private static void grants(ByteWriter out, List<Grant> grants) {
        out.varint(grants.size());
        for (Grant grant : grants) {
            text(out, grant.role().toString());
            TableName table = grant.table();
            text(out, table == null ? "" : table.toString());
        }
    }

    /**
     * Reads the batches of a proposal and prepares them.
     *
     * @throws CorruptionException if the bytes are not what {@link #write} makes
     */
    static List<Batch> read(ByteReader in) throws CorruptionException {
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
        String author = text(in);
        int idLength = in.u8();
        byte @Nullable [] requestId = idLength == 0 ? null : in.bytes(idLength);
        int count = length(in);
        List<Operation> operations = new ArrayList<>(count);
        List<byte[]> salts = new ArrayList<>(count);
        List<Condition> conditions = new ArrayList<>(0);
        for (int i = 0; i < count; i++) {
            int type = in.u8();
            if (type == UNCHANGED) {
                conditions.add(new Condition.Unchanged(table(in), bytes(in), in.i64()));
            } else if (type == ABSENT) {
                conditions.add(new Condition.Absent(table(in), bytes(in)));
            } else if (type == RANGE_UNCHANGED) {
                conditions.add(new Condition.RangeUnchanged(
                        table(in), KeyRange.between(bound(in), bound(in)), in.i64(), in.i64()));
            } else {
                operations.add(readOperation(type, in));
                salts.add(in.bytes(in.u8()));
            }
        }
        return new Batch(author, operations, salts, requestId, conditions).prepare();
    }

    private static Operation readOperation(int type, ByteReader in) throws CorruptionException, MalformedException {
        return switch (type) {
            case PUT -> new Operation.Put(table(in), bytes(in), bytes(in), in.i64());
            case DELETE -> new Operation.Delete(table(in), bytes(in));
            case CREATE_TABLE -> new Operation.CreateTable(table(in), TablePolicy.parse(text(in)), in.u8() == 1);
            case ALTER_TABLE -> new Operation.AlterTable(table(in), in.u8() == 1);
            case ADD_KEY -> new Operation.AddKey(VerifierKey.parse(text(in)), text(in));
            case RETIRE_KEY -> new Operation.RetireKey(VerifierKey.parse(text(in)), text(in));
            case ERASE -> new Operation.Erase(in.i64(), text(in));
            case RAISE_LEVEL -> new Operation.RaiseLevel(length(in), text(in));
            case END_TRANSACTION -> new Operation.EndTransaction(text(in), in.u8() == 1, text(in));
            case CREATE_INDEX -> new Operation.CreateIndex(table(in), text(in), text(in), false);
            case CREATE_UNIQUE_INDEX -> new Operation.CreateIndex(table(in), text(in), text(in), true);
            case DELETE_INDEX -> new Operation.DeleteIndex(table(in), text(in));
            case ADD_PRINCIPAL -> new Operation.AddPrincipal(Principal.of(text(in), text(in), grants(in)));
            case CHANGE_GRANTS -> new Operation.ChangeGrants(text(in), grants(in), grants(in));
            case REMOVE_PRINCIPAL -> new Operation.RemovePrincipal(text(in));
            case ADD_TOKEN -> new Operation.AddToken(new ApiToken(text(in), text(in), text(in), in.i64(), true));
            case REVOKE_TOKEN -> new Operation.RevokeToken(text(in), text(in));
            case SET_PASSWORD ->
                new Operation.SetPassword(text(in), PasswordHash.kept(length(in), bytes(in), bytes(in)));
            case SET_TOKEN -> new Operation.SetToken(text(in), text(in), bytes(in));
            default ->
                throw in.corrupt(
                        0,
                        "operation of type " + type + ": a newer release of BlockDB proposed it; update this member");
        };
    }

    private static int length(ByteReader in) throws CorruptionException {
        return in.varint(Integer.MAX_VALUE, "a length");
    }

    private static byte[] bytes(ByteReader in) throws CorruptionException {
        return in.bytes(length(in));
    }

    private static String text(ByteReader in) throws CorruptionException {
        return new String(bytes(in), UTF_8);
    }

    private static TableName table(ByteReader in) throws CorruptionException {
        return TableName.of(text(in));
    }

    private static List<Grant> grants(ByteReader in) throws CorruptionException {
        int count = length(in);
        List<Grant> grants = new ArrayList<>(Math.min(count, Principal.GRANTS_MAX));
        for (int i = 0; i < count; i++) {
            Role role = Role.parse(text(in));
            String table = text(in);
            grants.add(new Grant(role, table.isEmpty() ? null : TableName.of(table)));
        }
        return grants;
    }
}
