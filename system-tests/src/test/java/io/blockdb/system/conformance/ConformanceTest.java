package io.blockdb.system.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.system.conformance.Driver.CallOutcome;
import io.blockdb.testing.lies.Responder;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;

/** The verifiers and a server with one ledger. */
@Tag("gate")
final class ConformanceTest extends ConformanceContract {
    @Override
    void start(World fresh) throws Exception {
        fresh.startAlone();
    }

    /** A member lacks blocks that the client knows. It catches up when a request needs them. */
    @Override
    void disturb(Driver driver) throws Exception {
        if (offers(driver, "get", false)) {
            AtomicBoolean caughtUp = new AtomicBoolean();
            Responder lagging = request -> {
                caughtUp.compareAndSet(false, request.target().matches(".*(at_least=|/consistency).*"));
                return !caughtUp.get() && request.target().matches(".*/receipt/.*" + World.OTHER + ".*")
                        ? world.earlyReceipt()
                        : world.truth().answer(request);
            };
            CallOutcome outcome = ask(driver, lagging, "get", false, "acme/1");
            assertEquals("acme/1=11", outcome.brief(), outcome::message);
        }
    }
}
