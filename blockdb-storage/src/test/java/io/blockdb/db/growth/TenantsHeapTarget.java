package io.blockdb.db.growth;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/** A thousand tenants write, search, prove, erase and verify, with a restart between. {@link SmallHeapTest} runs it. */
final class TenantsHeapTarget {
    private TenantsHeapTarget() {}

    public static void main(String[] arguments) throws IOException {
        AtomicLong micros = new AtomicLong(EngineFixture.BEGIN);
        Environment real = Options.defaults().environment();
        Options options = Options.defaults()
                .withDiskReserve(0)
                .withRootPauseMillis(0)
                .withBackgroundErasure(false)
                .withEnvironment(new Environment(real.fileSystem(), micros::get, real.randomness()));
        Tenants tenants = new Tenants(1000, 200);
        try (BlockDb db = BlockDb.open(Path.of(arguments[0]), options)) {
            tenants.create(db);
            tenants.write(db, 300, 100);
            Tenants.awaitScans(db);
            tenants.assertAnswers(db);
        }
        try (BlockDb db = BlockDb.open(Path.of(arguments[0]), options)) {
            tenants.assertAnswers(db);
            micros.addAndGet(Tenants.PERIOD.plusDays(1).toDays() * EngineFixture.DAY);
            System.out.println("found " + db.retention().eraseDue() + " due");
            System.out.println("valid " + db.verify((done, total, blocks) -> {}).valid());
        }
    }
}
