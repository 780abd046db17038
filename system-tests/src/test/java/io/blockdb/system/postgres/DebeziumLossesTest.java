package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.system.fixtures.PostgresProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The query with which Debezium's sender warns. Only {@link DebeziumIT} has the libraries to run the sender itself. */
@Tag("gate")
final class DebeziumLossesTest {
    @Test
    void eachKindOfLossIsNamedForTheTablesThatAreSent() throws Exception {
        String query = Files.readString(Path.of("../tools/debezium/ForwardChanges.java"))
                .split("\"\"\"", -1)[1];
        List<String> losses = new ArrayList<>();
        try (PostgresProcess postgres = new PostgresProcess();
                Connection sql = postgres.connect();
                PreparedStatement statement = sql.prepareStatement(query)) {
            PostgresProcess.query(sql, """
                    CREATE SCHEMA old; CREATE TYPE place AS (x int, y int);
                    CREATE TABLE sound (id int PRIMARY KEY); ALTER TABLE sound REPLICA IDENTITY FULL;
                    CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY HASH (id);
                    CREATE TABLE shops (id int PRIMARY KEY DEFERRABLE, at place); ALTER TABLE shops REPLICA IDENTITY FULL;
                    CREATE TABLE old.shops (id int PRIMARY KEY);
                    CREATE TABLE old.unsent (at place)""");
            statement.setString(1, "^(public.*|old.shops)$");
            statement.setString(2, "dbz_publication");
            for (ResultSet found = statement.executeQuery(); found.next(); ) {
                losses.add(found.getString(1).split(",", -1)[0]);
            }
        }
        assertEquals(
                List.of(
                        "old.shops and public.shops have one name",
                        "old.shops lacks REPLICA IDENTITY FULL",
                        "public.parts is partitioned",
                        "public.shops has a deferrable key",
                        "public.shops has the composite column at"),
                losses);
    }
}
