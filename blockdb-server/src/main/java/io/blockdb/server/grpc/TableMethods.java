package io.blockdb.server.grpc;

import com.google.protobuf.ByteString;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Hold;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TableRules;
import io.blockdb.db.results.TableCreation;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.TableDefinitions;
import io.blockdb.service.Task;
import io.blockdb.service.WriteResult;
import io.blockdb.v1.AlterTableRequest;
import io.blockdb.v1.AlterTableResponse;
import io.blockdb.v1.CreateTableRequest;
import io.blockdb.v1.CreateTableResponse;
import io.blockdb.v1.ListHoldsRequest;
import io.blockdb.v1.ListHoldsResponse;
import io.blockdb.v1.ListTablesRequest;
import io.blockdb.v1.ListTablesResponse;
import io.blockdb.v1.PlaceHoldRequest;
import io.blockdb.v1.PlaceHoldResponse;
import io.blockdb.v1.Policy;
import io.blockdb.v1.ReleaseHoldRequest;
import io.blockdb.v1.ReleaseHoldResponse;
import io.blockdb.v1.SetImplicitTablesRequest;
import io.blockdb.v1.SetImplicitTablesResponse;
import io.blockdb.v1.Table;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The gRPC methods that list, create and alter tables, and that list, place and release legal holds. */
final class TableMethods {
    private TableMethods() {}

    static List<GrpcMethod> methods() {
        return List.of(
                GrpcMethod.unary(
                        GrpcMethod.named("ListTables"),
                        GrpcMethod.Access.READ,
                        ListTablesRequest.parser(),
                        TableMethods::list),
                GrpcMethod.unary(
                        GrpcMethod.named("CreateTable"),
                        GrpcMethod.Access.WRITE,
                        CreateTableRequest.parser(),
                        TableMethods::create),
                GrpcMethod.unary(
                        GrpcMethod.named("AlterTable"),
                        GrpcMethod.Access.WRITE,
                        AlterTableRequest.parser(),
                        TableMethods::alter),
                GrpcMethod.unary(
                        GrpcMethod.named("SetImplicitTables"),
                        GrpcMethod.Access.WRITE,
                        SetImplicitTablesRequest.parser(),
                        TableMethods::setImplicit),
                GrpcMethod.unary(
                        GrpcMethod.named("ListHolds"),
                        GrpcMethod.Access.READ,
                        ListHoldsRequest.parser(),
                        TableMethods::holds),
                GrpcMethod.unary(
                        GrpcMethod.named("PlaceHold"),
                        GrpcMethod.Access.WRITE,
                        PlaceHoldRequest.parser(),
                        TableMethods::placeHold),
                GrpcMethod.unary(
                        GrpcMethod.named("ReleaseHold"),
                        GrpcMethod.Access.WRITE,
                        ReleaseHoldRequest.parser(),
                        TableMethods::releaseHold));
    }

    private static CompletableFuture<ListTablesResponse> list(GrpcCall call, ListTablesRequest request)
            throws IOException {
        GuardedStore store = call.guard().store();
        CompletableFuture<StoreSnapshot> snapshot = store.read(
                GrpcArguments.at(call, store, request.getOptions(), false).onlyDefinitions());
        return Task.after(snapshot, call.workers(), () -> {
            TableRules rules = snapshot.join().rules();
            ListTablesResponse.Builder response =
                    ListTablesResponse.newBuilder().setImplicitTablesOff(!rules.implicitTables());
            for (StoreSnapshot.Table table : snapshot.join().tables(request.getSizes())) {
                Table.Builder builder = Table.newBuilder()
                        .setName(table.info().name().toString())
                        .setPolicy(
                                table.info().policy() == TablePolicy.VERSIONED
                                        ? Policy.POLICY_VERSIONED
                                        : Policy.POLICY_WRITE_ONCE)
                        .setErasable(table.info().erasable())
                        .setProved(table.proved())
                        .setRequire(rules.of(table.info().name()))
                        .setKeep(text(table.retention().keep()))
                        .setEraseAfter(text(table.retention().eraseAfter()));
                response.addTables(
                        table.size() == null
                                ? builder
                                : builder.setEntries(table.size().entries()));
            }
            return CompletableFuture.completedFuture(response.build());
        });
    }

    private static CompletableFuture<CreateTableResponse> create(GrpcCall call, CreateTableRequest request)
            throws IOException {
        TablePolicy policy = switch (request.getPolicy()) {
            case POLICY_UNSPECIFIED, POLICY_WRITE_ONCE -> TablePolicy.WRITE_ONCE;
            case POLICY_VERSIONED -> TablePolicy.VERSIONED;
            case UNRECOGNIZED -> throw GrpcArguments.unknown("policy");
        };
        call.markRepeatable();
        GuardedStore store = call.guard().store();
        List<Operation> definitions = TableDefinitions.create(
                new Operation.CreateTable(requiredTable(request.getName()), policy, request.getErasable()),
                period("keep", request.getKeep()),
                period("erase_after", request.getEraseAfter()),
                request.getProved(),
                request.getRequire());
        TableCreation creation = store.createTable(definitions, "");
        return CompletableFuture.completedFuture(CreateTableResponse.newBuilder()
                .setCommit(GrpcMessages.commit(
                        new WriteResult(creation.commit(), store.ledgers().get(0), null)))
                .setCreated(creation.created())
                .addAllApplied(creation.applied())
                .putAllDifferences(creation.differences())
                .setWarning(Objects.requireNonNullElse(TableDefinitions.earlyErasure(definitions, creation), ""))
                .build());
    }

    private static CompletableFuture<AlterTableResponse> alter(GrpcCall call, AlterTableRequest request)
            throws IOException {
        return define(
                        call,
                        TableDefinitions.alter(
                                requiredTable(request.getName()),
                                request.hasErasable() ? request.getErasable() : null,
                                period("keep", request.getKeep()),
                                period("erase_after", request.getEraseAfter()),
                                request.hasProved() ? request.getProved() : null,
                                request.hasRequire() ? request.getRequire() : null))
                .thenApply(commit ->
                        AlterTableResponse.newBuilder().setCommit(commit).build());
    }

    private static CompletableFuture<SetImplicitTablesResponse> setImplicit(
            GrpcCall call, SetImplicitTablesRequest request) throws IOException {
        if (!request.hasAllowed()) {
            throw new IllegalArgumentException("allowed is missing: give true or false");
        }
        return define(call, List.of(new Operation.SetImplicitTables(request.getAllowed())))
                .thenApply(commit ->
                        SetImplicitTablesResponse.newBuilder().setCommit(commit).build());
    }

    private static @Nullable Duration period(String field, String text) {
        return TableDefinitions.period(field, text.isEmpty() ? null : text);
    }

    private static String text(Duration period) {
        return period.isZero() ? "" : RetentionRule.text(period);
    }

    private static CompletableFuture<ListHoldsResponse> holds(GrpcCall call, ListHoldsRequest request)
            throws IOException {
        GuardedStore store = call.guard().store();
        CompletableFuture<StoreSnapshot> snapshot = store.read(
                GrpcArguments.at(call, store, request.getOptions(), false).onlyDefinitions());
        return Task.after(snapshot, call.workers(), () -> {
            ListHoldsResponse.Builder response = ListHoldsResponse.newBuilder();
            for (Hold hold : snapshot.join().holds()) {
                response.addHoldsBuilder()
                        .setName(hold.name())
                        .setTable(hold.table().toString())
                        .setPrefix(ByteString.copyFrom(hold.prefix()))
                        .setReason(hold.reason())
                        .setAuthor(hold.author())
                        .setTimestamp(hold.timestamp())
                        .setSequence(hold.sequence());
            }
            return CompletableFuture.completedFuture(response.build());
        });
    }

    private static CompletableFuture<PlaceHoldResponse> placeHold(GrpcCall call, PlaceHoldRequest request)
            throws IOException {
        Operation hold = new Operation.PlaceHold(
                request.getName(),
                requiredTable(request.getTable()),
                request.getPrefix().toByteArray(),
                request.getReason());
        return define(call, List.of(hold))
                .thenApply(commit -> PlaceHoldResponse.newBuilder()
                        .setCommit(commit)
                        .addAllWarnings(call.guard().reminders("hold"))
                        .build());
    }

    /**
     * Releases a legal hold. The call is not marked as idempotent, because a late retry could release a newer hold of
     * the same name.
     */
    private static CompletableFuture<ReleaseHoldResponse> releaseHold(GrpcCall call, ReleaseHoldRequest request)
            throws IOException {
        return commit(call, List.of(new Operation.ReleaseHold(request.getName(), request.getReason())))
                .thenApply(commit -> ReleaseHoldResponse.newBuilder()
                        .setCommit(commit)
                        .addAllWarnings(call.guard().reminders("release"))
                        .build());
    }

    /**
     * Parses a required table name. An empty name is rejected, so that an omitted field cannot change the default
     * table.
     */
    private static TableName requiredTable(String name) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("the name of the table is missing");
        }
        return GrpcArguments.clientTable(name);
    }

    private static CompletableFuture<io.blockdb.v1.Commit> define(GrpcCall call, List<Operation> definitions)
            throws IOException {
        call.markRepeatable();
        return commit(call, definitions);
    }

    private static CompletableFuture<io.blockdb.v1.Commit> commit(GrpcCall call, List<Operation> definitions)
            throws IOException {
        GuardedStore store = call.guard().store();
        Commit commit = store.define(definitions, "");
        return CompletableFuture.completedFuture(
                GrpcMessages.commit(new WriteResult(commit, store.ledgers().get(0), null)));
    }
}
