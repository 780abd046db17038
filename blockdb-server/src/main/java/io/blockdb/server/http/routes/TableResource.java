package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.DueCount;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TableRules;
import io.blockdb.db.results.TableCreation;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.TableDefinitions;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The routes that list, create and alter tables.
 *
 * <p>Threading: thread-safe.
 */
record TableResource(LedgerResolver targets, SnapshotRead reading) {
    List<Route> routes() {
        Handler alter = RequestBodyReader.small(TableResource::alter);
        return List.of(
                new Route(HandlerType.GET, "/api/v1/tables", RouteAccess.READ, targets.all(this::list)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/tables",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(TableResource::create)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/implicit-tables",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(TableResource::setImplicit)),
                new Route(HandlerType.GET, "/api/v1/tables/{name}/due", RouteAccess.ADMIN, TableResource::due),
                new Route(HandlerType.PATCH, "/api/v1/tables/{name}", RouteAccess.ADMIN, alter),
                // For clients without PATCH, such as the JDK's HttpURLConnection.
                new Route(HandlerType.POST, "/api/v1/tables/{name}", RouteAccess.ADMIN, alter));
    }

    private void list(Context ctx, LedgerTarget target) throws IOException {
        boolean sizes = HttpArguments.flag(ctx, "sizes");
        reading.definitions(
                ctx,
                target,
                page -> HttpReplies.success(ctx, json -> {
                    page.writeHead(json);
                    json.writeNumberField("entries", page.moment().entries());
                    TableRules rules = page.moment().rules();
                    if (!rules.implicitTables()) {
                        json.writeBooleanField("implicit_tables", false);
                    }
                    json.writeArrayFieldStart("tables");
                    for (StoreSnapshot.Table table : page.moment().tables(sizes)) {
                        TableInfo info = table.info();
                        json.writeStartObject();
                        table(json, info.name(), info.policy(), info.erasable(), table.retention(), table.proved());
                        condition(json, rules.of(info.name()));
                        json.writeBooleanField("declared", info.declared());
                        if (table.size() != null) {
                            json.writeNumberField("entries", table.size().entries());
                            json.writeBooleanField(
                                    "entries_estimated", table.size().estimated());
                        }
                        json.writeEndObject();
                    }
                    json.writeEndArray();
                }));
    }

    private static void table(
            JsonGenerator json,
            TableName name,
            TablePolicy policy,
            boolean erasable,
            RetentionRule rule,
            boolean proved)
            throws IOException {
        json.writeStringField("name", name.toString());
        json.writeStringField("policy", policy.toString());
        json.writeBooleanField("erasable", erasable);
        if (proved) {
            json.writeBooleanField("proved", true);
        }
        if (!rule.keep().isZero()) {
            json.writeStringField("keep", RetentionRule.text(rule.keep()));
        }
        if (!rule.eraseAfter().isZero()) {
            json.writeStringField("erase_after", RetentionRule.text(rule.eraseAfter()));
        }
    }

    private static void condition(JsonGenerator json, String condition) throws IOException {
        if (!condition.isEmpty()) {
            json.writeStringField("require", condition);
        }
    }

    private static void create(Context ctx) throws IOException {
        GuardedStore store = LedgerResolver.store(ctx);
        JsonBody body =
                HttpArguments.body(ctx, "name", "policy", "erasable", "keep", "erase_after", "proved", "require");
        TableName name = NameValidator.clientTable(body.requiredText("name"));
        String policyText = body.text("policy");
        TablePolicy policy = policyText == null ? TablePolicy.WRITE_ONCE : TablePolicy.parse(policyText);
        boolean erasable = body.flag("erasable", false);
        List<Operation> definitions = TableDefinitions.create(
                new Operation.CreateTable(name, policy, erasable),
                period(body, "keep"),
                period(body, "erase_after"),
                body.flag("proved", false),
                body.text("require"));
        TableCreation creation = store.createTable(definitions, "");
        Commit commit = creation.commit();
        String warning = TableDefinitions.earlyErasure(definitions, creation);
        answer(
                ctx.status(commit.existing() ? 200 : 201),
                name,
                policy,
                erasable,
                commit,
                json -> creation(json, creation, warning));
    }

    private static void creation(JsonGenerator json, TableCreation creation, @Nullable String warning)
            throws IOException {
        json.writeBooleanField("created", creation.created());
        if (!creation.applied().isEmpty()) {
            json.writeArrayFieldStart("applied");
            for (String property : creation.applied()) {
                json.writeString(property);
            }
            json.writeEndArray();
        }
        if (!creation.differences().isEmpty()) {
            json.writeObjectFieldStart("differences");
            for (Map.Entry<String, String> difference : creation.differences().entrySet()) {
                json.writeStringField(difference.getKey(), difference.getValue());
            }
            json.writeEndObject();
        }
        if (warning != null) {
            json.writeStringField("warning", warning);
        }
    }

    private static void alter(Context ctx) throws IOException {
        GuardedStore store = LedgerResolver.store(ctx);
        JsonBody body = HttpArguments.body(ctx, "erasable", "keep", "erase_after", "proved", "require");
        TableName name = NameValidator.clientTable(ctx.pathParam("name"));
        Boolean erasable = body.has("erasable") ? body.flag("erasable", false) : null;
        Boolean proved = body.has("proved") ? body.flag("proved", false) : null;
        Commit commit = store.define(
                TableDefinitions.alter(
                        name,
                        erasable,
                        period(body, "keep"),
                        period(body, "erase_after"),
                        proved,
                        body.text("require")),
                "");
        TableInfo info = store.table(name);
        answer(ctx, name, info.policy(), erasable == null ? info.erasable() : erasable, commit, json -> {});
    }

    private static void setImplicit(Context ctx) throws IOException {
        JsonBody body = HttpArguments.body(ctx, "allowed");
        if (!body.has("allowed")) {
            throw new IllegalArgumentException("allowed is missing: give true or false");
        }
        Commit commit =
                LedgerResolver.store(ctx).define(new Operation.SetImplicitTables(body.flag("allowed", true)), "");
        HttpReplies.success(ctx, json -> EntryJson.commit(json, commit));
    }

    private static void due(Context ctx) throws IOException {
        GuardedStore store = LedgerResolver.store(ctx);
        Duration period = TableDefinitions.period("erase_after", ctx.queryParam("erase_after"));
        if (period == null) {
            throw new IllegalArgumentException("erase_after is missing: give a period such as 90d");
        }
        DueCount due = store.countDue(NameValidator.clientTable(ctx.pathParam("name")), period);
        HttpReplies.success(ctx, json -> {
            json.writeNumberField("due", due.values());
            json.writeBooleanField("complete", due.complete());
        });
    }

    private static @Nullable Duration period(JsonBody body, String field) {
        return TableDefinitions.period(field, body.text(field));
    }

    private static void answer(
            Context ctx, TableName name, TablePolicy policy, boolean erasable, Commit commit, Json.Fields more)
            throws IOException {
        RetentionRule rule = LedgerResolver.store(ctx).retention(name);
        boolean proved = LedgerResolver.store(ctx).isProved(name);
        String condition = LedgerResolver.store(ctx).rule(name);
        HttpReplies.success(ctx, json -> {
            table(json, name, policy, erasable, rule, proved);
            condition(json, condition);
            EntryJson.commit(json, commit);
            more.write(json);
        });
    }
}
