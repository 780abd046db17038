package io.blockdb.server.grpc;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Moment;
import io.blockdb.service.Task;
import io.blockdb.service.Written;
import io.blockdb.v1.AlterTableRequest;
import io.blockdb.v1.AlterTableResponse;
import io.blockdb.v1.CreateTableRequest;
import io.blockdb.v1.CreateTableResponse;
import io.blockdb.v1.ListTablesRequest;
import io.blockdb.v1.ListTablesResponse;
import io.blockdb.v1.Policy;
import io.blockdb.v1.Table;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Lists, creates and alters tables. */
final class TableMethods {
    private TableMethods() {}

    static List<Method> methods() {
        return List.of(
                Method.unary(
                        Method.named("ListTables"), Method.Access.READ, ListTablesRequest.parser(), TableMethods::list),
                Method.unary(
                        Method.named("CreateTable"),
                        Method.Access.WRITE,
                        CreateTableRequest.parser(),
                        TableMethods::create),
                Method.unary(
                        Method.named("AlterTable"),
                        Method.Access.WRITE,
                        AlterTableRequest.parser(),
                        TableMethods::alter));
    }

    private static CompletableFuture<ListTablesResponse> list(Call call, ListTablesRequest request) throws IOException {
        GuardedStore store = call.guard().store();
        CompletableFuture<Moment> moment = store.read(Asked.at(call, store, request.getOptions(), false));
        return Task.after(moment, call.workers(), () -> {
            ListTablesResponse.Builder answer = ListTablesResponse.newBuilder();
            for (Moment.Table table : moment.join().tables(request.getSizes())) {
                Table.Builder shown = Table.newBuilder()
                        .setName(table.info().name().toString())
                        .setPolicy(
                                table.info().policy() == TablePolicy.VERSIONED
                                        ? Policy.POLICY_VERSIONED
                                        : Policy.POLICY_WRITE_ONCE)
                        .setErasable(table.info().erasable());
                answer.addTables(
                        table.size() == null
                                ? shown
                                : shown.setEntries(table.size().entries()));
            }
            return CompletableFuture.completedFuture(answer.build());
        });
    }

    private static CompletableFuture<CreateTableResponse> create(Call call, CreateTableRequest request)
            throws IOException {
        TablePolicy policy = switch (request.getPolicy()) {
            case POLICY_UNSPECIFIED, POLICY_WRITE_ONCE -> TablePolicy.WRITE_ONCE;
            case POLICY_VERSIONED -> TablePolicy.VERSIONED;
            case UNRECOGNIZED -> throw Asked.unknown("policy");
        };
        return define(call, new Operation.CreateTable(named(request.getName()), policy, request.getErasable()))
                .thenApply(commit ->
                        CreateTableResponse.newBuilder().setCommit(commit).build());
    }

    private static CompletableFuture<AlterTableResponse> alter(Call call, AlterTableRequest request)
            throws IOException {
        if (!request.hasErasable()) {
            throw new IllegalArgumentException("erasable is missing: say what to change");
        }
        return define(call, new Operation.AlterTable(named(request.getName()), request.getErasable()))
                .thenApply(commit ->
                        AlterTableResponse.newBuilder().setCommit(commit).build());
    }

    /** A forgotten name must not change the default table. */
    private static TableName named(String name) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("the name of the table is missing");
        }
        return Asked.clientTable(name);
    }

    private static CompletableFuture<io.blockdb.v1.Commit> define(Call call, Operation definition) throws IOException {
        call.markRepeatable();
        GuardedStore store = call.guard().store();
        Commit commit = store.define(definition, "");
        return CompletableFuture.completedFuture(
                Messages.commit(new Written(commit, store.ledgers().get(0), null)));
    }
}
